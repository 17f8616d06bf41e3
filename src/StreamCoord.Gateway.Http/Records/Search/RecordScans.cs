using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Turns the parameters of a search, export or copy into a <see cref="RecordScan"/>.</summary>
internal sealed class RecordScans(
    IGrainFactory grains,
    HeardTopics heard,
    TopicAccess access,
    RangeReader reader,
    ScanLimit limit,
    IHostApplicationLifetime lifetime,
    TimeProvider time
)
{
    private const int WithheldMax = 10;

    private readonly KeyFinder _finder = new(grains, new StreamCoordClientOptions { RetryTimeoutMs = 0 }, time);

    public static ApiParameter[] Parameters { get; } =
    [
        new("topic", ParameterKind.Texts, "Can be repeated. Default: every topic that the caller may read, except internal ones."),
        new("partition", ParameterKind.Number, "Only this partition."),
        new("text", ParameterKind.Text, "Text in the key, the value or a header value, ignoring case."),
        new("key", ParameterKind.Text, "The exact key. A topic's key index speeds this up."),
        new("header", ParameterKind.Text, "A header's name, or name=value."),
        new("json", ParameterKind.Text, "Paths and comparisons with and, or and not, such as $.customer.id == 7 and not $.paid == true."),
        new("from", ParameterKind.Number, "The earliest timestamp, in milliseconds since 1970."),
        new("to", ParameterKind.Number, "Only records before this timestamp."),
        new("from_offset", ParameterKind.Number, "The first offset in each partition."),
        new("to_offset", ParameterKind.Number, "Only records before this offset."),
        RecordFormats.KeyParameter,
        RecordFormats.ValueParameter,
    ];

    /// <param name="context">The request.</param>
    /// <param name="isolation">The isolation level.</param>
    /// <param name="cursor">Where an earlier scan has stopped, or null.</param>
    /// <param name="untilMs">If set, each partition is read only up to its first record of this time or a later one.</param>
    public async Task<RecordScan> BeginAsync(HttpContext context, IsolationLevel isolation, ScanCursor? cursor = null, long? untilMs = null)
    {
        ConcurrentQueue<string> withheld = [];
        var filter = new RecordFilter(context);
        var from = new Offset(RequestParameters.OptionalNumber(context, "from_offset") ?? 0);
        var to = new Offset(RequestParameters.OptionalNumber(context, "to_offset") ?? long.MaxValue);
        TopicDescription[] topics = await SelectAsync(context);
        int? only = RequestParameters.OptionalPartition(context);
        IEnumerable<TopicPartition> partitions = topics
            .SelectMany(topic => TopicLookup.Partitions(topic, only))
            .Where(partition => cursor?.HasPassed(partition) != true);
        OffsetRange[] ranges = await partitions.SelectAsync(FindRangeAsync);
        return new RecordScan(
            context,
            [.. ranges.Where(range => range.Count > 0 || range.Failure is not null)],
            filter,
            reader,
            limit,
            CreateSkipper(context, filter, topics),
            lifetime.ApplicationStopping
        )
        {
            PartitionCounts = topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Count),
            Withheld = [.. withheld.Order(StringComparer.Ordinal).Take(WithheldMax)],
        };

        async Task<OffsetRange> FindRangeAsync(TopicPartition partition)
        {
            Offset first = partition == cursor?.Partition ? Offset.Max(from, cursor.Offset) : from;
            try
            {
                OffsetRange found = await reader.FindRangeAsync(partition, filter.FromMs, context.RequestAborted);
                Offset end = untilMs is { } ms ? await reader.FindTimeAsync(found, ms, isAfter: false, context.RequestAborted) : found.To;
                OffsetRange wanted = found.Between(Offset.Max(found.From, first), Offset.Min(end, to));
                OffsetRange readable = await reader.NarrowAsync(wanted, isolation, waits: true, context.RequestAborted);
                if (readable.Count < wanted.Count)
                {
                    withheld.Enqueue($"The records of {partition} from offset {readable.To} wait for an open transaction.");
                }
                return readable;
            }
            catch (OperationRefusedException refusal)
            {
                GatewayError error = GatewayErrors.Of(refusal.Error, refusal.Detail);
                return new OffsetRange(partition, first, first)
                {
                    Failure = error with { Detail = $"{partition} could not be read: {error.Detail}" },
                };
            }
        }
    }

    private KeySkipper? CreateSkipper(HttpContext context, RecordFilter filter, TopicDescription[] topics)
    {
        var decoder = new RecordDecoder(context);
        if (filter.Key is not { } key || decoder.Formats.Key == ByteFormat.Schema)
        {
            return null;
        }
        IEnumerable<string> indexed =
            from topic in topics
            where
                TopicConfigs.HasKeyIndex(topic.Configs) && (decoder.Formats.Key is not null || !decoder.HasSubject(topic.Name, isKey: true))
            select topic.Name;
        return new KeySkipper(_finder, key, [.. indexed]);
    }

    private async Task<TopicDescription[]> SelectAsync(HttpContext context)
    {
        string[] named = [.. context.Request.Query["topic"].Select(name => RequestParameters.RequireValid(name!)).Distinct()];
        foreach (string name in named)
        {
            context.RequireTopic(AclOperation.Read, name);
            access.RequireReadable(name);
        }
        IEnumerable<string> names =
            named.Length > 0
                ? named
                : (await heard.ListAsync(grains.GetGrain<ITopicCatalogueGrain>(0).List))
                    .Where(name => !TopicName.IsInternal(name))
                    .Where(context.TopicReading());
        TopicReply[] replies = await names
            .Order(StringComparer.Ordinal)
            .SelectAsync(name => heard.FindAsync(name, grains.GetGrain<ITopicGrain>(name).Describe));
        TopicDescription[] topics =
        [
            .. replies.Where(reply => named.Length > 0 || reply.Error != ErrorCode.UnknownTopicOrPartition).Select(TopicLookup.Unwrap),
        ];
        int? only = RequestParameters.OptionalPartition(context);
        return [.. topics.Where(topic => named.Length == 1 || (only ?? 0) < topic.Partitions.Count)];
    }
}
