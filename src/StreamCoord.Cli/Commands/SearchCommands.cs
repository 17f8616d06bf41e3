using System.CommandLine;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands that select records on the server: <c>search</c>, <c>topics export</c> and <c>topics copy</c>.</summary>
internal static class SearchCommands
{
    private static readonly Argument<string[]> Topics = new("topics")
    {
        Description = "The topics. Default: all.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Argument<string> Source = new("topic") { Description = "The topic to read." };
    private static readonly Argument<string> Target = new("target") { Description = "An existing topic, which can be the same one." };
    private static readonly Option<int?> MaxMessages = Flags.Limit<int>("Exit after this many matches.", "--max-messages");
    private static readonly Option<string?> Format = new("--format")
    {
        Description = "ndjson (the default), which 'produce --json' reads, or csv.",
    };
    private static readonly Option<bool> Newest = new("--newest") { Description = "Search one topic from its newest record." };

    private static readonly Option<string?> Text = new("--text")
    {
        Description = "Text in the key, the value or a header value, ignoring case.",
    };
    private static readonly Option<string?> Key = new("--key") { Description = "The exact key." };
    private static readonly Option<string?> Header = new("--header") { Description = "A header's name, or name=value." };
    private static readonly Option<string?> Where = new("--json-path", "--where")
    {
        Description = "A condition on fields, such as '$.id == 7 and not $.paid == true'.",
    };
    private static readonly Option<string?> From = new("--from")
    {
        Description = "The earliest time: milliseconds since 1970, or such as 1h or 2026-01-31T12:00:00Z.",
    };
    private static readonly Option<string?> To = new("--to") { Description = "Only records before this time." };
    private static readonly Option<string?> Partition = new("--partition", "-p") { Description = "One partition only." };
    private static readonly Option<string?> FromOffset = new("--from-offset") { Description = "The first offset." };
    private static readonly Option<string?> ToOffset = new("--to-offset") { Description = "Only records before this offset." };

    public static (Command, CommandLine.CommandAction) Search() =>
        (
            WithConditions(
                new Command("search", "Find records by text, key, header or JSON path.")
                {
                    Topics,
                    MaxMessages,
                    Newest,
                    ConsumeCommand.Uncommitted,
                    FormatOptions.Readable,
                }
            ),
            SearchAsync
        );

    public static (Command, CommandLine.CommandAction) Export() =>
        (
            WithConditions(
                new Command("export", "Print a topic's matching records as JSON lines or CSV.")
                {
                    Source,
                    Format,
                    ConsumeCommand.Uncommitted,
                    FormatOptions.Readable,
                }
            ),
            ExportAsync
        );

    public static (Command, CommandLine.CommandAction) Copy() =>
        (WithConditions(new Command("copy", "Copy a topic's matching records inside the cluster.") { Source, Target }), CopyAsync);

    private static Command WithConditions(Command command)
    {
        Option[] conditions = [Text, Key, Header, Where, From, To, Partition, FromOffset, ToOffset, FormatOptions.Key, FormatOptions.Value];
        foreach (Option option in conditions)
        {
            command.Add(option);
        }
        return command;
    }

    private static RecordSelection SelectionOf(Invocation call, params string[] topics) =>
        new(
            topics,
            call.Value(Text),
            call.Value(Key),
            call.Value(Header),
            call.Value(Where),
            call.Value(From) is { } start ? call.TimeOf(start) : null,
            call.Value(To) is { } end ? call.TimeOf(end) : null,
            call.Value(Partition),
            call.Value(FromOffset),
            call.Value(ToOffset),
            call.Value(FormatOptions.Key),
            call.Value(FormatOptions.Value)
        );

    private static async Task<int> SearchAsync(Invocation call)
    {
        ApiRoute route = RecordApi.Search(
            SelectionOf(call, call.Value(Topics)) with
            {
                Isolation = ConsumeCommand.IsolationOf(call),
            },
            limit: call.Value(MaxMessages) ?? int.MaxValue,
            order: call.Value(Newest) ? "newest" : null,
            decode: !call.IsJson || FormatOptions.IsReadable(call) ? Decoding.Readable : null
        );
        using HttpRequestMessage request = route.ToRequest();
        (long found, SearchProgress? progress) = (0, null);
        await foreach (SseItem<string> item in call.Gateway.StreamAsync(request, call.Stop))
        {
            switch (item.EventType)
            {
                case "hit":
                    found++;
                    await call.Out.WriteLineAsync(
                        call.IsJson ? item.Data : LineOf(JsonSerializer.Deserialize(item.Data, ApiJson.Default.RecordPreview)!)
                    );
                    break;
                case "progress":
                    progress = JsonSerializer.Deserialize(item.Data, ApiJson.Default.SearchProgress);
                    break;
                case "problem":
                    throw new CliException(ExitCodes.Refused, $"The search is incomplete: {JsonNode.Parse(item.Data)!["detail"]}");
            }
        }
        call.Terminal.Note($"{found} found in {Counted.Of(progress?.Searched ?? 0, "record")}.");
        Warn(call, progress?.Warnings ?? []);
        return progress?.IsPartial == true ? ExitCodes.Refused : ExitCodes.Done;
    }

    private static string LineOf(RecordPreview hit) =>
        $"{hit.Topic}\t{hit.Partition}\t{hit.Offset}\t{TextOf(hit.Key)}\t{TextOf(hit.Value)}"
        + (hit.Transaction is { } mark ? $"\t{mark}" : "");

    private static string TextOf(BytesPreview? bytes) =>
        bytes is null
            ? "null"
            : ForeignText.OneLine(bytes.Readable?.Text ?? bytes.Text ?? $"base64:{Convert.ToBase64String(bytes.Base64!)}")
                + ((bytes.Readable?.IsCut ?? bytes.IsCut) ? "…" : "");

    private static void Warn(Invocation call, IReadOnlyList<string> warnings)
    {
        foreach (string warning in warnings)
        {
            call.Terminal.Note(warning);
        }
    }

    private static async Task<int> ExportAsync(Invocation call)
    {
        ApiRoute route = RecordApi.Export(
            SelectionOf(call, call.Value(Source)) with
            {
                Isolation = ConsumeCommand.IsolationOf(call),
            },
            call.Value(Format) ?? "ndjson",
            FormatOptions.IsReadable(call) ? Decoding.Readable : null
        );
        using HttpResponseMessage response = await call.Gateway.OpenAsync(route, call.Stop);
        await using Stream body = await response.Content.ReadAsStreamAsync(call.Stop);
        await body.CopyToAsync(call.Terminal.Bytes, call.Stop);
        Warn(call, response.Headers.TryGetValues(SearchProgress.OmissionHeader, out IEnumerable<string>? omissions) ? [.. omissions] : []);
        return omissions is null ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static async Task<int> CopyAsync(Invocation call)
    {
        CopyResult result = await call.SendAsync(RecordApi.Copy(SelectionOf(call, call.Value(Source)), call.Value(Target)));
        call.Print(result, $"Records copied to '{call.Value(Target)}': {result.Copied}.");
        Warn(call, result.Warnings);
        return result.Undecoded == 0 ? ExitCodes.Done : ExitCodes.Refused;
    }
}
