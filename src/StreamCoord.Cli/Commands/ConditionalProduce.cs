using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Http;

namespace StreamCoord.Cli.Commands;

/// <summary>The part of <c>produce</c> that writes one record on a condition.</summary>
internal static class ConditionalProduce
{
    public static readonly Option<long?> IfOffset = new("--if-offset")
    {
        Description = "Write one record, and only if its key's last record has this offset.",
    };
    public static readonly Option<bool> IfAbsent = new("--if-absent")
    {
        Description = "Write one record, and only if its key has no value.",
    };

    public static bool IsRequested(Invocation call) => call.Value(IfOffset) is not null || call.Value(IfAbsent);

    /// <summary>Writes the only line of the input.</summary>
    /// <param name="call">The command.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="input">The input.</param>
    /// <param name="lines">Its format.</param>
    /// <param name="options">How to encode and place the record.</param>
    public static async Task<int> RunAsync(Invocation call, string topic, Stream input, LineOptions lines, ImportOptions options)
    {
        Check(call, lines, options);
        (string key, string value) = Split(await ReadLineAsync(input, lines, call.Stop), lines);
        (key, string? format) = KeyPath.Of(key, options.Key.Format);
        PartEncoding ofKey = options.Key with { Format = format };
        string[] headers = [.. lines.Headers.Select(header => $"{header.Key}={header.Value}")];
        using HttpRequestMessage request =
            value == lines.NullMarker
                ? KeyApi.Remove(topic, key, ofKey, headers, options.Partition).ToRequest()
                : KeyApi
                    .Write(topic, key, ofKey, options.Value, headers, options.Partition)
                    .ToRequest(new ByteArrayContent(Encoding.UTF8.GetBytes(value)));
        if (call.Value(IfOffset) is { } offset)
        {
            object partition = options.Partition ?? await FindPartitionAsync(call, topic, key, ofKey);
            request.Headers.TryAddWithoutValidation("If-Match", $"\"{partition}-{offset}\"");
        }
        else
        {
            request.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        }
        KeyWrite written = await call.Gateway.SendAsync<KeyWrite>(request, call.Stop);
        call.Print(written, () =>
            call.Terminal.Error.WriteLine($"The record is durable at offset {written.Offset} of partition {written.Partition}.")
        );
        return ExitCodes.Done;
    }

    private static void Check(Invocation call, LineOptions lines, ImportOptions options)
    {
        string? problem =
            call.Value(IfOffset) is not null && call.Value(IfAbsent) ? "--if-offset and --if-absent cannot be combined."
            : call.Value(IfOffset) < 0 ? "--if-offset cannot be negative. For a key without a value, use --if-absent."
            : lines.IsJson || lines.IsCsv || (options.Resume ?? options.KeyColumn) is not null
                ? "A condition cannot be combined with --json, --csv, --key-column or --resume."
            : (lines.Key ?? lines.KeySeparator) is null ? "A condition needs a key. Specify --key or --key-separator."
            : null;
        if (problem is not null)
        {
            throw CliException.Usage(problem);
        }
    }

    private static async Task<string> ReadLineAsync(Stream input, LineOptions lines, CancellationToken stop)
    {
        using var reader = new InputLines(input, lines.Encoding);
        return await NextAsync() is { } line && await NextAsync() is null
            ? line
            : throw CliException.Usage("A condition applies to one record, so the input must have exactly one line.");

        async Task<string?> NextAsync()
        {
            string? next;
            do
            {
                next = await reader.ReadAsync(stop);
            } while (next is not null && lines.Skips(next));
            return next;
        }
    }

    private static (string Key, string Value) Split(string line, LineOptions lines) =>
        lines.KeySeparator is not { } separator ? (lines.Key!, line)
        : line.Split(separator, 2) is [var key, var value] ? (key, value)
        : throw CliException.Usage($"Missing key separator '{separator}' in '{line}'.");

    private static async Task<object> FindPartitionAsync(Invocation call, string topic, string key, PartEncoding ofKey)
    {
        JsonNode page = await call.SendAsync(
            KeyApi.History(topic, key, new(Mode: null, ofKey.Format), new(Limit: 1, "newest"), ofKey.Schema)
        );
        return page["records"]!.AsArray() is [{ } last]
            ? (int)last["partition"]!
            : throw new CliException(
                ExitCodes.Refused,
                "CONDITION_FAILED: The key has no record, so nothing was written. To create it, use --if-absent."
            );
    }
}
