using System.Text.Json;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary><c>GET /v1/records:export</c>. A failure aborts the response, so that a partial file is not taken for a whole one.</summary>
internal sealed class RecordExportResource(RecordScans scans, StreamSlots slots, TimeProvider time)
{
    private const int SmallBytes = 16 * 1024;

    public async Task GetAsync(HttpContext context)
    {
        string format = RequestParameters.Choice(context, "format", "ndjson", "csv");
        var decoder = RecordDecoder.IfRequested(context);
        using IDisposable slot = slots.Take();
        RecordScan scan = await scans.BeginAsync(context, ReadIsolation.Of(context));
        scan.RequireWhole();
        string name = context.Request.Query["topic"] is [{ } topic] ? topic : "records";
        string contentType = format == "csv" ? "text/csv; charset=utf-8" : "application/x-ndjson";
        using var download = new Download(context, contentType, $"{name}.{format}", slots.Memory, time)
        {
            FindOmission = () => FindOmissionAsync(context, scan),
        };
        await (format == "csv" ? WriteCsvAsync(scan, download, decoder) : WriteJsonAsync(scan, download, decoder));
        await download.SendAsync();
    }

    // The headers cannot wait for the end of a large export, so a second scan looks ahead. Its ends are no earlier than the export's.
    private async Task<string?> FindOmissionAsync(HttpContext context, RecordScan scan)
    {
        if (scan is { FirstUndecoded: null, MayFindUndecoded: true })
        {
            scan = await scans.BeginAsync(context, ReadIsolation.Of(context));
            while (scan is { FirstUndecoded: null, MayFindUndecoded: true })
            {
                await scan.StepAsync(_ => new(true));
            }
        }
        return scan.FirstUndecoded is { } place
            ? $"The export omits records that could not be decoded and might match, such as {place}. A search counts them."
            : null;
    }

    private static async Task WriteCsvAsync(RecordScan scan, Download download, RecordDecoder? decoder)
    {
        using var csv = new CsvExport(download, decoder is null ? null : scan.Decoder);
        while (!scan.IsComplete)
        {
            await scan.StepAsync(async record =>
            {
                await csv.WriteAsync(scan.Partition, record, scan.Transaction);
                return true;
            });
        }
        await csv.EndAsync();
    }

    private static async Task WriteJsonAsync(RecordScan scan, Download download, RecordDecoder? decoder)
    {
        await using var writer = new Utf8JsonWriter(download.Buffer, JsonReply.WriterOptions);
        Func<ValueTask> sendAsync = () =>
        {
            writer.Flush();
            return download.SendIfLargeAsync();
        };
        while (!scan.IsComplete)
        {
            // A step stays within one partition.
            (string topic, int partition) = scan.Partition;
            TopicDecoder? topicDecoder = decoder is null ? null : new(decoder, topic);
            int partitionCount = scan.PartitionCounts[topic];
            await scan.StepAsync(record =>
                decoder is null && record.SizeBytes < SmallBytes && download.Buffer.WrittenBytes < Download.PieceBytes
                    ? WriteSmall(record)
                    : WriteAsync(record)
            );

            ValueTask<bool> WriteSmall(in RecordSlice record)
            {
                RecordJson.Write(writer, partition, record, null, scan.Transaction, (topic, partitionCount));
                EndLine();
                return new(true);
            }

            async ValueTask<bool> WriteAsync(RecordSlice record)
            {
                await (decoder?.PrepareAsync(topic, record) ?? Task.CompletedTask);
                await RecordJson.WriteAsync(writer, partition, record, sendAsync, topic, topicDecoder, scan.Transaction, partitionCount);
                EndLine();
                await download.SendIfLargeAsync();
                return true;
            }
        }

        void EndLine()
        {
            writer.Flush();
            writer.Reset();
            download.Buffer.Write("\n"u8);
        }
    }
}
