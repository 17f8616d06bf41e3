using System.IO.Pipelines;
using System.Text;
using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Memory;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// PUT or POST /v1/topics/{topic}/records:import: one record per line. A 200 response means that all are durable. After a partial failure,
/// the error reports the imported count and how to resume. Thread-safe.
/// </summary>
internal sealed class RecordImportResource(
    IGrainFactory grains,
    RequestMemory requests,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    private const string Resume = "resume";

    private uint _importCount;

    public async Task PutAsync(HttpContext context)
    {
        string topic = RequestParameters.WritableTopic(context);
        ImportFormat format = ImportFormat.Of(context.Request.ContentType, RequestParameters.Query(context, "key"));
        PipeReader text = await ImportText.OpenAsync(context.Request.BodyReader, format, context.RequestAborted);
        try
        {
            await ImportAsync(context, topic, text, format);
        }
        finally
        {
            if (!ReferenceEquals(text, context.Request.BodyReader))
            {
                await text.CompleteAsync();
            }
        }
    }

    private async Task<ImportTarget> FindTargetAsync(HttpContext context, string topic, ImportFormat format)
    {
        // Before the topic is created, so that a misspelled one without a schema is not.
        (PartEncoder?, PartEncoder?) encoders = (
            await PartEncoder.OfAsync(context, topic, isKey: true),
            await PartEncoder.OfAsync(context, topic, isKey: false)
        );
        if (format.Kind == ImportKind.Csv && encoders != default)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest("CSV cannot be imported with a schema or a format. Send one JSON value per line.")
            );
        }
        TopicDescription description = await TopicLookup.DescribeOrCreateAsync(grains, context, topic);
        int? partition = RequestParameters.OptionalPartition(context);
        TopicLookup.RequirePartition(description, partition ?? 0);
        ImportTarget target = ImportTarget.Of(context.Complete(description), options.Value) with
        {
            Encoders = encoders,
            Partition = partition,
        };
        return format.Kind == ImportKind.Json ? target.ForJson(options.Value) : target;
    }

    private async Task ImportAsync(HttpContext context, string topic, PipeReader text, ImportFormat format)
    {
        ImportTarget target = await FindTargetAsync(context, topic, format);
        ImportProgress progress = ProgressOf(context, target);
        PartitionImport[] lanes =
        [
            .. Enumerable
                .Range(0, target.PartitionCount)
                .Select(p => new PartitionImport(p, TopicLookup.Leader(grains, topic, p), progress)),
        ];

        // Rotate the first partition, so that small imports are also spread across partitions.
        int firstLane = (int)((Interlocked.Increment(ref _importCount) - 1) % (uint)target.PartitionCount);
        using var batches = new ImportBatches(target, lanes, firstLane, progress);
        using var memory = new ImportMemory(requests, target, time);
        try
        {
            await ReadAsync(new ImportBody(text, batches, memory, time), format, target, batches, progress, context.RequestAborted);
            await batches.FinishAsync();
        }
        catch (Exception exception) when (ErrorOf(exception, progress) is { } error)
        {
            await EndAsync(batches, sendsRest: exception is LineException && progress.HasSent);
            long imported = CountOf(lanes);
            await RefuseAsync(
                context,
                ImportErrors.After(
                    error,
                    imported,
                    imported == 0 ? RequestParameters.Query(context, Resume) : progress.Describe(batches.Unsent)
                )
            );
            return;
        }
        await JsonReply.WriteModelAsync(context, ResultOf(lanes));
    }

    private static async Task ReadAsync(
        ImportBody body,
        ImportFormat format,
        ImportTarget target,
        ImportBatches batches,
        ImportProgress progress,
        CancellationToken stop
    )
    {
        if (format.Kind == ImportKind.Csv)
        {
            using var table = new CsvImport(body, target, batches, progress);
            await table.ReadAsync(format.KeyColumn, stop);
            return;
        }
        IImportLine lines =
            format.Kind == ImportKind.Json
                ? new JsonLine(target, batches, progress)
                : new TextLine(target, batches, progress, format.Encoding is UTF8Encoding);
        using var owned = lines as IDisposable;
        using var reader = new ImportReader(target, lines, progress, format.Kind == ImportKind.Bytes);
        await reader.ReadAsync(body, stop);
    }

    /// <summary>
    /// Sends the error, then drains the body, because many clients read the response only after sending everything. A chunked body may be
    /// endless, so it is left for the web server to close.
    /// </summary>
    private static async Task RefuseAsync(HttpContext context, GatewayError error)
    {
        await ErrorResponse.WriteAsync(context, error);
        await context.Response.CompleteAsync();
        if (context.Request.Headers.TransferEncoding.Count == 0)
        {
            await context
                .Request.Body.CopyToAsync(Stream.Null, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static GatewayError? ErrorOf(Exception exception, ImportProgress progress) =>
        exception switch
        {
            LineException ofLine => ImportErrors.AtLine(ofLine.Error, progress.Line),
            DecoderFallbackException => GatewayErrors.InvalidRequest(
                $"Line {progress.Line} or a later one is not valid in the encoding declared by the content type or byte order mark."
            ),
            _ => FailureTranslation.Expected(exception),
        };

    /// <summary>
    /// Waits for the appends in flight. If a bad line stopped a partly written import, first sends all earlier lines, so that the import
    /// can resume at that line.
    /// </summary>
    private static async Task EndAsync(ImportBatches batches, bool sendsRest)
    {
        if (sendsRest)
        {
            await batches.FinishAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await batches.AbandonAsync();
    }

    private static ImportProgress ProgressOf(HttpContext context, ImportTarget target) =>
        RequestParameters.Query(context, Resume) is not { } text
            ? new ImportProgress(target.PartitionCount)
            : ImportProgress.Parse(text, target.PartitionCount)
                ?? throw new RequestException(
                    GatewayErrors.InvalidRequest(
                        $"The parameter resume is '{text}': expected a line number or the resume token of a failed import. "
                            + $"A token is valid only while the partition count is unchanged (now {target.PartitionCount})."
                    )
                );

    private static long CountOf(PartitionImport[] lanes) => lanes.Sum(lane => lane.RecordCount);

    private static ImportResult ResultOf(PartitionImport[] lanes) =>
        new(
            CountOf(lanes),
            [
                .. from lane in lanes
                where lane.RecordCount > 0
                select new ImportedOffsets(lane.Partition, lane.FirstOffset.Value, lane.LastOffset.Value),
            ]
        );
}
