using System.CommandLine;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Http;

namespace StreamCoord.Cli.Commands;

/// <summary>
/// The equivalent of kafka-producer-perf-test and kafka-consumer-perf-test. Measures the HTTP gateway and the log from the client side.
/// </summary>
internal static class BenchCommands
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic; produce creates it." };
    private static readonly Option<long> Records = new("--num-records")
    {
        Description = "Number of records.",
        DefaultValueFactory = _ => 1_000_000,
    };
    private static readonly Option<long?> SizeBytes = Flags.Size("--record-size", "The size of a record. Default: 100 bytes.");

    public static CommandGroup All() =>
        new(
            "bench",
            "Measure produce and consume over HTTP.",
            [
                (new Command("produce", "Append records of one size, durably.") { Topic, Records, SizeBytes }, ProduceAsync),
                (new Command("consume", "Read a topic from its beginning.") { Topic, Records }, ConsumeAsync),
            ]
        );

    private static async Task<int> ProduceAsync(Invocation call)
    {
        (long records, int sizeBytes) = (call.Value(Records), int.CreateSaturating(call.Value(SizeBytes) ?? 100));
        if (records < 1 || sizeBytes < 1)
        {
            throw CliException.Usage("--num-records and --record-size must be at least 1.");
        }
        using var content = new RepeatedLineContent(records, sizeBytes);
        content.Headers.ContentType = new MediaTypeHeaderValue("text/plain");
        long started = call.Terminal.Time.GetTimestamp();
        await call.SendAsync(RecordApi.Import(call.Value(Topic)), content);
        Report(call, records, records * sizeBytes, call.Terminal.Time.GetElapsedTime(started));
        return ExitCodes.Done;
    }

    private static async Task<int> ConsumeAsync(Invocation call)
    {
        string topic = call.Value(Topic);
        (long records, long bytes) = (0, 0);
        long started = call.Terminal.Time.GetTimestamp();
        foreach (int partition in await TopicCommands.ListPartitionsAsync(call, topic))
        {
            long end = await TopicCommands.FindOffsetAsync(call, topic, partition, "latest");
            long from = await TopicCommands.FindOffsetAsync(call, topic, partition, "earliest");
            while (from < end && records < call.Value(Records))
            {
                JsonNode page = await call.SendAsync(
                    RecordApi.Fetch(topic, partition, from, maxBytes: 16 * 1024 * 1024, isolation: TransactionMarks.Isolation)
                );
                foreach (JsonNode? record in page["records"]!.AsArray())
                {
                    records++;
                    bytes += ((string?)record!["value"] ?? "").Length;
                }
                from = (long)page["next_offset"]!;
            }
        }
        Report(call, records, bytes, call.Terminal.Time.GetElapsedTime(started));
        return ExitCodes.Done;
    }

    private static void Report(Invocation call, long records, long bytes, TimeSpan elapsed)
    {
        (double perSecond, double megabytes) = (records / elapsed.TotalSeconds, bytes / 1e6 / elapsed.TotalSeconds);
        var result = new JsonObject
        {
            ["records"] = records,
            ["bytes"] = bytes,
            ["seconds"] = elapsed.TotalSeconds,
            ["records_per_second"] = perSecond,
            ["megabytes_per_second"] = megabytes,
        };
        call.Print(
            result,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Counted.Of(records, "record")} in {elapsed.TotalSeconds:F2} s, {perSecond:F0} records/s ({megabytes:F1} MB/s)"
            )
        );
    }
}
