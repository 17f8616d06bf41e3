using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary><c>GET /v1/topics/{topic}/records</c>: merges partitions by timestamp. Each partition keeps the order of its offsets.</summary>
internal sealed class RecordListResource(IGrainFactory grains, HeardTopics heard, TopicAccess access, RangeReader reader)
{
    public async Task<RecordList> GetAsync(HttpContext context)
    {
        string name = access.Readable(context);
        bool isBackwards = RequestParameters.Choice(context, "order", "newest", "oldest") == "newest";
        int limit = RequestParameters.Number(context, "limit", 50, 1, 1_000);
        int bytesMax = Previews.BytesMaxOf(context);
        long? atMs = RequestParameters.OptionalTime(context, "at");
        long? atOffset = RequestParameters.OptionalNumber(context, "offset");
        MergeCursor? cursor = RequestParameters.Query(context, "cursor") is { } text ? MergeCursor.Parse(text) : null;
        CancellationToken stop = context.RequestAborted;
        TopicDescription topic = TopicLookup.Unwrap(await heard.FindAsync(name, grains.GetGrain<ITopicGrain>(name).Describe));
        var decoder = new RecordDecoder(context);
        IsolationLevel isolation = ReadIsolation.Of(context);
        long withheld = 0;
        MergeSource[] sources = await TopicLookup
            .Partitions(topic, RequestParameters.OptionalPartition(context))
            .Index()
            .SelectAsync(async each =>
            {
                OffsetRange all = await reader.FindRangeAsync(each.Item, null, stop);
                OffsetRange log = await reader.NarrowAsync(all, isolation, waits: false, stop);
                Interlocked.Add(ref withheld, all.To - log.To);
                Offset position =
                    cursor is not null ? await cursor.FindPositionAsync(reader, each.Index, log, stop)
                    : atOffset is { } offset ? Offset.Min(new Offset(offset), log.To) + (isBackwards ? 1 : 0)
                    : atMs is { } timestampMs ? await reader.FindTimeAsync(log, timestampMs, isAfter: isBackwards, stop)
                    : isBackwards ? log.To
                    : log.From;
                return new MergeSource(reader, log, position, isBackwards, bytesMax, decoder);
            });
        return await MergeAsync(sources, isBackwards, limit, stop) with { Withheld = withheld };
    }

    private static async Task<RecordList> MergeAsync(MergeSource[] sources, bool isBackwards, int limit, CancellationToken stop)
    {
        int chunk = (limit / sources.Length) + 1;
        var heads = new PriorityQueue<int, (long, int)>(
            Comparer<(long, int)>.Create((a, b) => isBackwards ? b.CompareTo(a) : a.CompareTo(b))
        );
        foreach ((int index, RecordPreview? head) in (await sources.SelectAsync(source => source.PeekAsync(chunk, stop))).Index())
        {
            Offer(index, head);
        }
        List<RecordPreview> records = [];
        int last = 0;
        while (records.Count < limit && heads.TryDequeue(out last, out _))
        {
            records.Add(sources[last].Take());
            Offer(last, await sources[last].PeekAsync(chunk, stop));
        }
        MergeCursor? next =
            heads.Count == 0
                ? null
                : new(records[^1].Timestamp, last, sources[last].Position, [.. sources.Select(source => source.Position)]);
        return new RecordList(records, next?.ToString(), sources.Sum(source => source.End.Value));

        void Offer(int index, RecordPreview? head)
        {
            if (head is not null)
            {
                heads.Enqueue(index, (head.Timestamp, index));
            }
        }
    }
}
