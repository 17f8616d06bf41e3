using System.CommandLine;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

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
    private static readonly Option<int?> MaxMessages = new("--max-messages", "-n") { Description = "Exit after this many matches." };
    private static readonly Option<string?> Format = new("--format")
    {
        Description = "ndjson (the default), which 'produce --json' reads, or csv.",
    };

    // By the name of their query parameter.
    private static readonly Dictionary<string, Option<string?>> Conditions = new()
    {
        ["text"] = new("--text") { Description = "Text in the key, the value or a header value, ignoring case." },
        ["key"] = new("--key") { Description = "The exact key." },
        ["header"] = new("--header") { Description = "A header's name, or name=value." },
        ["json"] = new("--json-path") { Description = "A condition on a JSON value, such as '$.customer.id == 7'." },
        ["from"] = new("--from") { Description = "The earliest time: milliseconds since 1970, or such as 2026-01-31T12:00:00Z." },
        ["to"] = new("--to") { Description = "Only records before this time." },
        ["partition"] = new("--partition") { Description = "One partition only." },
        ["from_offset"] = new("--from-offset") { Description = "The first offset." },
        ["to_offset"] = new("--to-offset") { Description = "Only records before this offset." },
    };

    public static (Command, CommandLine.CommandAction) Search() =>
        (WithConditions(new Command("search", "Find records by text, key, header or JSON path.") { Topics, MaxMessages }), SearchAsync);

    public static (Command, CommandLine.CommandAction) Export() =>
        (WithConditions(new Command("export", "Print a topic's matching records as JSON lines or CSV.") { Source, Format }), ExportAsync);

    public static (Command, CommandLine.CommandAction) Copy() =>
        (WithConditions(new Command("copy", "Copy a topic's matching records inside the cluster.") { Source, Target }), CopyAsync);

    private static Command WithConditions(Command command)
    {
        foreach (Option<string?> option in Conditions.Values)
        {
            command.Add(option);
        }
        return command;
    }

    // An empty value is sent too: --key '' must not select every record.
    private static string PathOf(Invocation call, string verb, string[] topics, (string, object?) parameter) =>
        ApiClient.Query($"/v1/records:{verb}", parameter)
        + string.Concat(topics.Select(topic => $"&topic={ApiClient.Escape(topic)}"))
        + string.Concat(
            from condition in Conditions
            let text = call.Value(condition.Value)
            where text is not null
            select $"&{condition.Key}={ApiClient.Escape(condition.Key is "from" or "to" ? TopicCommands.TimeOf(text) : text)}"
        );

    private static async Task<int> SearchAsync(Invocation call)
    {
        string path = PathOf(call, "search", call.Value(Topics), ("limit", call.Value(MaxMessages) ?? int.MaxValue));
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        (long found, long searched) = (0, 0);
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
                    searched = JsonSerializer.Deserialize(item.Data, ApiJson.Default.SearchProgress)!.Searched;
                    break;
                case "problem":
                    throw new CliException(ExitCodes.Refused, $"The search is incomplete: {JsonNode.Parse(item.Data)!["detail"]}");
            }
        }
        await call.Terminal.Error.WriteLineAsync($"{found} found in {Counted.Of(searched, "record")}.");
        return ExitCodes.Done;
    }

    private static string LineOf(RecordPreview hit) =>
        $"{hit.Topic}\t{hit.Partition}\t{hit.Offset}\t{TextOf(hit.Key)}\t{TextOf(hit.Value)}";

    // Control characters would break the line or command the terminal.
    private static string TextOf(BytesPreview? bytes) =>
        bytes is null
            ? "null"
            : string.Concat(
                (bytes.Decoded?.Json ?? bytes.Text ?? $"base64:{Convert.ToBase64String(bytes.Base64!)}").Select(c =>
                    char.IsControl(c) ? ' ' : c
                )
            ) + ((bytes.Decoded?.IsCut ?? bytes.IsCut) ? "…" : "");

    private static async Task<int> ExportAsync(Invocation call)
    {
        string path = PathOf(call, "export", [call.Value(Source)], ("format", call.Value(Format) ?? "ndjson"));
        using HttpResponseMessage response = await call.Gateway.OpenAsync(HttpMethod.Get, path, call.Stop);
        await using Stream body = await response.Content.ReadAsStreamAsync(call.Stop);
        await body.CopyToAsync(call.Terminal.Bytes, call.Stop);
        return ExitCodes.Done;
    }

    private static async Task<int> CopyAsync(Invocation call)
    {
        string path = PathOf(call, "copy", [call.Value(Source)], ("target", call.Value(Target)));
        CopyResult result = await call.Gateway.SendAsync<CopyResult>(HttpMethod.Post, path, null, call.Stop);
        call.Print(result, $"Records copied to '{call.Value(Target)}': {result.Copied}.");
        return ExitCodes.Done;
    }
}
