using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Spectre.Console;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Http;
using StreamCoord.Partitions;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-console-producer and kcat -P.</summary>
internal static class ProduceCommand
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic." };
    private static readonly Option<FileInfo?> File = new("--file", "-f") { Description = "The input file. Default: standard input." };
    private static readonly Option<string?> KeySeparator = new("--key-separator", "-K")
    {
        Description = "Split each line into key and value at this separator.",
    };
    private static readonly Option<string?> NullMarker = new("--null-marker")
    {
        Description = "The text that represents a null value (a tombstone).",
    };
    private static readonly Option<string[]> Headers = new("--header", "-H")
    {
        Description = "Add a name=value header to every record. Repeatable.",
    };
    private static readonly Option<bool> JsonLines = new("--json")
    {
        Description = "Each line is a whole record, as consume -o json prints it.",
    };
    private static readonly Option<bool> Csv = new("--csv") { Description = "Read CSV with a header row. Each row becomes a JSON value." };
    private static readonly Option<string?> KeyColumn = new("--key-column") { Description = "With --csv: the key column." };
    private static readonly Option<Encoding?> TextEncoding = new("--encoding")
    {
        Description = "Input encoding, such as windows-1252. Default: from the byte order mark, or UTF-8.",
        CustomParser = ParseEncoding,
    };

    private static readonly Option<string?> Resume = new("--resume")
    {
        Description = "Resume a failed import of the same file, without duplicates, at the position it printed.",
    };

    private static readonly Option<string?> KeySchema = new("--key-schema")
    {
        Description = "Encode JSON keys with this schema id, or the 'latest' of TOPIC-key.",
    };
    private static readonly Option<string?> ValueSchema = new("--value-schema")
    {
        Description = "Encode JSON values with this schema id, or the 'latest' of TOPIC-value.",
    };

    private static readonly Option<string?> Message = new("--value-message")
    {
        Description = "The Protobuf message of values. Default: the schema's first.",
    };
    private static readonly Option<string?> Partition = new("--partition", "-p") { Description = "The partition of all records." };
    private static readonly Option<string?> Key = new("--key", "-k") { Description = "The key of all records, without --key-separator." };

    public static Command Create() =>
        new("produce", "Produce one record per input line and wait until all are durable.")
        {
            Topic,
            File,
            KeySeparator,
            NullMarker,
            Headers,
            JsonLines,
            Csv,
            KeyColumn,
            TextEncoding,
            Resume,
            KeySchema,
            ValueSchema,
            Message,
            FormatOptions.Key,
            FormatOptions.Value,
            Partition,
            Key,
            ConditionalProduce.IfOffset,
            ConditionalProduce.IfAbsent,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        var lines = new LineOptions(
            call.Value(JsonLines),
            call.Value(Csv),
            call.Value(KeySeparator),
            call.Value(NullMarker),
            Pairs.Parse(call.Value(Headers), "--header"),
            call.Value(TextEncoding)
        )
        {
            Key = call.Value(Key),
        };
        if ((lines.IsJson || lines.IsCsv) && (lines.NeedsParsing || lines.IsJson == lines.IsCsv))
        {
            throw CliException.Usage(
                "--json and --csv cannot be combined with each other or with --key, --key-separator, --null-marker or --header."
            );
        }
        if (lines.Headers.Any(header => header.Key == AppendCondition.HeaderName))
        {
            throw CliException.Usage($"The header {AppendCondition.HeaderName} would not be checked. Use --if-offset or --if-absent.");
        }
        await (call.Terminal.IsInteractive ? CheckTargetAsync(call, call.Value(Topic)) : Task.CompletedTask);
        FileInfo? file = call.Value(File);
        await using Stream input = file?.OpenRead() ?? call.Terminal.OpenInput();
        if (ConditionalProduce.IsRequested(call))
        {
            return await ConditionalProduce.RunAsync(call, call.Value(Topic), input, lines, OptionsOf(call));
        }
        ImportResult reply = await WithProgressAsync(call, file, progress => SendAsync(call, new LineContent(input, lines, progress)));
        call.Print(reply, () => call.Terminal.Error.WriteLine($"{Counted.Of(reply.Records, "record is", "records are")} durable."));
        return ExitCodes.Done;
    }

    // Only a person is asked or warned. Scripts rely on topics being created, and on lines being stored as they are.
    private static async Task CheckTargetAsync(Invocation call, string topic)
    {
        if (
            !ConditionalProduce.IsRequested(call)
            && await call.FindAsync(v3 => v3.Topic(topic)) is null
            && !await call.Terminal.ConfirmAsync($"There is no topic '{topic}', so it will be created.", call.Stop)
        )
        {
            throw new CliException(ExitCodes.Refused, "Nothing was produced.");
        }
        Page<SubjectSummary>? subjects = await call.FindAsync(SchemaApi.List(topic));
        if (
            (call.Value(ValueSchema) ?? call.Value(FormatOptions.Value)) is null
            && !call.Value(JsonLines)
            && subjects?.Items.Any(subject => subject.Name == $"{topic}-value" && !subject.IsDeleted && !subject.IsInferred) == true
            && !await call.Terminal.ConfirmAsync(
                $"The values of '{topic}' have a schema, but are encoded only with --value-format schema.",
                call.Stop
            )
        )
        {
            throw new CliException(ExitCodes.Refused, "Nothing was produced.");
        }
    }

    private static ImportOptions OptionsOf(Invocation call) =>
        new(
            Key: new(call.Value(FormatOptions.Key), call.Value(KeySchema)),
            Value: new(call.Value(FormatOptions.Value), call.Value(ValueSchema), call.Value(Message)),
            call.Value(Partition),
            call.Value(KeyColumn),
            call.Value(Resume)
        );

    private static async Task<ImportResult> SendAsync(Invocation call, LineContent lines)
    {
        try
        {
            return await call.SendAsync(RecordApi.Import(call.Value(Topic), OptionsOf(call)), lines);
        }
        catch (CliException refusal) when (refusal.Imported is { } imported)
        {
            string advice = refusal.Resume is null
                ? ""
                : $" To import the others, correct the line and send the whole file again with --resume {refusal.Resume}.";
            string message = lines.Problem is null
                ? refusal.Message
                : $"{lines.Problem} {(imported == 0 ? "No record was" : Counted.Of(imported, "record was", "records were"))} "
                    + $"imported.{advice}";
            throw new CliException(
                refusal.ExitCode,
                message.Replace($"the parameter resume={refusal.Resume}", $"--resume {refusal.Resume}", StringComparison.Ordinal)
            );
        }
    }

    // A progress bar needs a file of known length and an interactive terminal.
    private static async Task<ImportResult> WithProgressAsync(Invocation call, FileInfo? file, Func<Action<long>, Task<ImportResult>> send)
    {
        if (file is null || !call.Terminal.IsInteractive)
        {
            return await send(_ => { });
        }
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(call.Terminal.Error) });
        return await console
            .Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new TransferSpeedColumn())
            .StartAsync(async context =>
            {
                ProgressTask task = context.AddTask(Markup.Escape(file.Name), maxValue: Math.Max(1, file.Length));
                return await send(bytes => task.Value = bytes);
            });
    }

    private static Encoding? ParseEncoding(ArgumentResult result)
    {
        string name = result.Tokens[0].Value;
        Encoding? encoding = StrictText.FindEncoding(name);
        if (encoding is null)
        {
            result.AddError($"Unknown encoding '{name}'. Examples: utf-8, utf-16, iso-8859-1, windows-1252.");
        }
        return encoding;
    }
}
