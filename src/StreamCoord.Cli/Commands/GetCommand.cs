using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Reads a key from a topic with a key index.</summary>
internal static class GetCommand
{
    private const int PageRecords = 1_000;

    private static readonly Argument<string> Topic = new("topic") { Description = "A topic with streamcoord.key.index=true." };
    private static readonly Argument<string> Key = new("key") { Description = "The key, as text or in the format of --key-format." };
    private static readonly Option<bool> History = new("--history")
    {
        Description = "Print the offset and value of all its records, oldest first.",
    };
    private static readonly Option<string?> At = new("--at")
    {
        Description = "Ignore later records: milliseconds since 1970, or such as 1h or 2026-01-31T12:00:00Z.",
    };
    private static readonly Option<int?> Partition = new("--partition", "-p") { Description = "The key's partition. Default: ask all." };
    private static readonly Option<long?> Limit = Flags.Limit<long>("With --history: exit after this many records.", "--max-messages");

    public static Command Create() =>
        new("get", "Print a key's latest value, or its history.")
        {
            Topic,
            Key,
            History,
            At,
            Partition,
            Limit,
            ConsumeCommand.Format,
            ConsumeCommand.Decode,
            FormatOptions.Readable,
            FormatOptions.Key,
            FormatOptions.Value,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        bool isHistory = call.Value(History);
        using var printer = new RecordPrinter(
            call.Terminal,
            call.IsJson ? null : RecordFormat.Parse(call.Value(ConsumeCommand.Format) ?? (isHistory ? @"%o\t%s\n" : @"%s\n"))
        );
        Action<JsonNode> print = printer.Print;
        (string key, string? format) = KeyPath.Of(call.Value(Key), call.Value(FormatOptions.Key));
        Decoding decoding = ConsumeCommand.DecodingOf(call) with { KeyFormat = format };
        string? at = TimeOf(call);
        if (isHistory)
        {
            await PrintHistoryAsync(call, window => KeyApi.History(call.Value(Topic), key, decoding, window with { At = at }), print);
        }
        else
        {
            print(await call.SendAsync(KeyApi.Read(call.Value(Topic), key, decoding, call.Value(Partition), at)));
        }
        await call.Out.FlushAsync();
        return ExitCodes.Done;
    }

    private static string? TimeOf(Invocation call) =>
        (call.Value(At) is { } text ? call.TimeOf(text) : null) switch
        {
            "earliest" => throw CliException.Usage("--at needs a time. For a key's first record, use --history -n 1."),
            "latest" => null,
            var time => time,
        };

    private static async Task PrintHistoryAsync(Invocation call, Func<RecordWindow, ApiRoute> route, Action<JsonNode> print)
    {
        (int? partition, long? offset, long count, long limit) = (call.Value(Partition), null, 0, call.Value(Limit) ?? long.MaxValue);
        do
        {
            JsonNode page = await call.SendAsync(
                route(new(Math.Clamp(limit - count, 1, PageRecords), Partition: $"{partition}", Offset: $"{offset}"))
            );
            foreach (JsonNode? record in page["records"]!.AsArray())
            {
                print(record!);
                (partition, count) = ((int)record!["partition"]!, count + 1);
            }
            offset = (long?)page["next_offset"];
        } while (offset is not null && count < limit);
        if (count == 0)
        {
            throw new CliException(ExitCodes.Refused, $"KEY_NOT_FOUND: No record of the key was found in topic '{call.Value(Topic)}'.");
        }
    }
}
