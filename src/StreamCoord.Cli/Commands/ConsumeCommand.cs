using System.CommandLine;
using System.Globalization;
using System.Text;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-console-consumer and kcat -C.</summary>
internal static class ConsumeCommand
{
    private static readonly Argument<string[]> Topics = new("topic")
    {
        Description = "One or more topics.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<bool> FromBeginning = new("--from-beginning")
    {
        Description = "Start at the oldest record instead of the end.",
    };
    private static readonly Option<int?> Partition = new("--partition", "-p") { Description = "One partition only." };
    private static readonly Option<string?> Offset = new("--offset")
    {
        Description =
            "Start at earliest, latest, -10 for the last ten records of each partition, a time such as 2026-01-31T12:00:00Z, "
            + "an age such as 1h, or with --partition an offset.",
    };
    private static readonly Option<string?> Group = new("--group", "-g")
    {
        Description = "Consume in this group, resuming from and committing its offsets.",
    };
    private static readonly Option<bool> ToEnd = new("--exit", "-e")
    {
        Description = "Print existing records, partition by partition, then exit.",
    };
    private static readonly Option<long?> MaxMessages = Flags.Limit<long>("Exit after this many records.", "--max-messages", "-c", "--num");
    private static readonly Option<long?> TimeoutMs = Flags.Duration(
        "--timeout",
        "Exit after this long without a record.",
        bareMs: 1,
        "--timeout-ms"
    );
    public static readonly Option<string?> Format = new("--format", "-f")
    {
        Description = $"Output format, such as '%k=%s\\n': {RecordFormat.Places}.",
    };
    private static readonly Option<bool> PrintKey = new("--print-key") { Description = "Print the key." };
    private static readonly Option<bool> PrintPartition = new("--print-partition") { Description = "Print the partition." };
    private static readonly Option<bool> PrintOffset = new("--print-offset") { Description = "Print the offset." };
    private static readonly Option<bool> PrintTimestamp = new("--print-timestamp")
    {
        Description = "Print the timestamp in milliseconds since 1970.",
    };

    public static readonly Option<bool> Decode = new("--decode")
    {
        Description = "Print what has a schema in Avro's or Protobuf's own JSON. See also --readable.",
    };

    public static readonly Option<bool> Uncommitted = new("--uncommitted")
    {
        Description = "Include the records of aborted and open transactions, marked as aborted or pending.",
    };

    public static Command Create() =>
        new("consume", "Print records as they arrive, until Ctrl-C.")
        {
            Topics,
            FromBeginning,
            Partition,
            Offset,
            Group,
            ToEnd,
            MaxMessages,
            TimeoutMs,
            Format,
            PrintKey,
            PrintPartition,
            PrintOffset,
            PrintTimestamp,
            Decode,
            Uncommitted,
            FormatOptions.Readable,
            FormatOptions.Key,
            FormatOptions.Value,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        RecordSourceOptions options = SourceOf(call);
        using var printer = new RecordPrinter(call.Terminal, call.IsJson ? null : FormatOf(call))
        {
            Left = call.Value(MaxMessages) ?? long.MaxValue,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        int timeoutMs = int.CreateSaturating(call.Value(TimeoutMs) ?? Timeout.Infinite);
        stop.CancelAfter(timeoutMs);
        try
        {
            await foreach (RecordChunk chunk in RecordSource.Open(call, options, () => printer.Left, stop.Token))
            {
                using (chunk)
                {
                    // A reader that is slow to take the output must not look like a silent topic.
                    stop.CancelAfter(Timeout.Infinite);
                    foreach (string topic in call.IsJson ? options.Topics.Except(printer.Additions.Keys).ToArray() : [])
                    {
                        // By the count, 'produce --json' decides whether a record keeps its partition.
                        int count = (await TopicCommands.ListPartitionsAsync(call, topic)).Count;
                        string name = chunk.Topic is null ? "" : $",\"topic\":\"{topic}\"";
                        printer.Additions[topic] = Encoding.UTF8.GetBytes($"{name},\"partition_count\":{count}");
                    }
                    printer.Print(chunk);
                    stop.CancelAfter(timeoutMs);
                }
            }
        }
        catch (OperationCanceledException) when (!call.Stop.IsCancellationRequested)
        {
            // No record arrived within --timeout-ms.
        }
        await call.Out.FlushAsync();
        return ExitCodes.Done;
    }

    public static Decoding DecodingOf(Invocation call) =>
        new(
            FormatOptions.IsReadable(call) ? Decoding.Readable
                : call.Value(Decode) ? "true"
                : "false",
            call.Value(FormatOptions.Key),
            call.Value(FormatOptions.Value)
        );

    public static string? IsolationOf(Invocation call) => call.Value(Uncommitted) ? TransactionMarks.Isolation : null;

    private static RecordSourceOptions SourceOf(Invocation call)
    {
        string? offset = call.Value(Offset) is [_, ..] word && word.All(char.IsAsciiLetter) ? call.TimeOf(word) : call.Value(Offset);
        if (
            call.Value(Group) is not null
            && (call.Value(Partition) is not null || offset is not (null or "earliest" or "latest") || call.Value(ToEnd))
        )
        {
            throw CliException.Usage(
                "A group assigns partitions and resumes from its committed offsets: leave out --partition, --offset and --exit. "
                    + "Use 'groups reset-offsets' to change them."
            );
        }
        if (
            call.Value(Partition) is null
            && offset is not null
            && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out _)
        )
        {
            throw CliException.Usage("--offset needs --partition for an absolute offset, because offsets are per partition.");
        }
        if (call.Value(Group) is not null && call.Value(Uncommitted))
        {
            throw CliException.Usage("A group reads only committed records: leave out --uncommitted or --group.");
        }
        return new RecordSourceOptions(
            call.Value(Topics),
            call.Value(Group),
            call.Value(Partition),
            offset ?? (call.Value(FromBeginning) || call.Value(ToEnd) ? "earliest" : "latest"),
            call.Value(ToEnd),
            DecodingOf(call),
            IsolationOf(call)
        );
    }

    private static RecordFormat FormatOf(Invocation call)
    {
        string[] places =
        [
            .. call.Value(PrintTimestamp) ? ["CreateTime:%T"] : Array.Empty<string>(),
            .. call.Value(PrintPartition) ? ["Partition:%p"] : Array.Empty<string>(),
            .. call.Value(PrintOffset) ? ["Offset:%o"] : Array.Empty<string>(),
            .. call.Value(PrintKey) ? ["%k"] : Array.Empty<string>(),
            "%s",
        ];
        return RecordFormat.Parse(call.Value(Format) ?? string.Join("\\t", places) + "\\n");
    }
}
