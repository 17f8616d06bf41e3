using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// POST /v3/clusters/{cluster_id}/topics/{topic}/records:batch: produces several records with ids. The 207 response lists the durable and
/// the failed ones. Thread-safe.
/// </summary>
internal sealed class ProduceBatchResource(
    IGrainFactory grains,
    ClusterIdentity cluster,
    PartitionAppenders appenders,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    private const int IdLengthMax = 80;

    public async Task<V3BatchReport> PostAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        IReadOnlyList<V3BatchEntry> entries = EntriesOf(await JsonBody.ReadAsync<V3Batch>(context));
        TopicDescription topic = await TopicLookup.DescribeOrCreateAsync(grains, context, name);
        var producer = new TopicProducer(context.Complete(topic), appenders, time, new SchemaResolver(context, topic.Name));
        List<Task<ProduceOutcome>> queued = [];
        foreach (V3BatchEntry record in entries)
        {
            queued.Add(await producer.EnqueueAsync(record));
        }
        ProduceOutcome[] outcomes = await Task.WhenAll(queued);
        V3Report[] reports = [.. outcomes.Zip(entries, (outcome, entry) => ProduceReports.Of(cluster.ClusterId, name, outcome, entry.Id))];
        context.Response.StatusCode = StatusCodes.Status207MultiStatus;
        return new V3BatchReport(
            [.. reports.Where(each => each.ErrorCode is null)],
            [.. reports.Where(each => each.ErrorCode is not null)]
        );
    }

    private IReadOnlyList<V3BatchEntry> EntriesOf(V3Batch body)
    {
        if (body.Entries is not { } entries)
        {
            throw new RequestException(GatewayErrors.InvalidBatch("The body needs an array 'entries'."));
        }
        int count = entries.Count;
        if (count == 0 || count > options.Value.ProduceBatchEntriesMax)
        {
            throw new RequestException(
                GatewayErrors.InvalidBatch(
                    $"The batch has {count} entries: expected 1 to {options.Value.ProduceBatchEntriesMax} "
                        + $"({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceBatchEntriesMax)})."
                )
            );
        }
        var ids = new HashSet<string>(count);
        foreach (string id in entries.Select(IdOf))
        {
            if (!ids.Add(id))
            {
                throw new RequestException(
                    GatewayErrors.InvalidBatch($"The id '{id}' is used by more than one entry; ids must be distinct.")
                );
            }
        }
        return entries;
    }

    private static string IdOf(V3BatchEntry entry)
    {
        string? id = entry.Id;
        bool isValid = id is { Length: > 0 and <= IdLengthMax } && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
        return isValid
            ? id!
            : throw new RequestException(
                GatewayErrors.InvalidBatch($"Each entry needs an 'id' of 1 to {IdLengthMax} letters, digits, '-' and '_'.")
            );
    }
}
