using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Simulator.Kafka;

/// <summary>Reads a partition's committed records from its beginning.</summary>
internal sealed class PartitionReader(KafkaClient client, Route.Leader partition)
{
    private long _position;

    public List<long> Values { get; } = [];

    /// <summary>The leader epoch in which each of the values was written.</summary>
    public List<LeaderEpoch> Epochs { get; } = [];

    /// <summary>Reads up to the high watermark, and so waits for every open transaction.</summary>
    public async Task<List<long>> ReadAllAsync()
    {
        long end = await FetchAsync();
        while (_position < end)
        {
            await FetchAsync();
        }
        return Values;
    }

    /// <summary>Returns the high watermark.</summary>
    public async Task<long> FetchAsync()
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            IsolationLevel = (sbyte)IsolationLevel.ReadCommitted,
            Topics =
            [
                new()
                {
                    Topic = partition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            Partition = partition.Partition,
                            FetchOffset = _position,
                            PartitionMaxBytes = 4_000,
                        },
                    ],
                },
            ],
        };
        // From version 11 on, a follower would answer too, with a high watermark that may be old.
        (FetchResponse response, _) = await client.AskAsync<FetchResponse>(partition, request, 10, each =>
            each.Responses[0].Partitions[0].ErrorCode
        );
        FetchResponse.PartitionData data = response.Responses[0].Partitions[0];
        var filter = new CommittedFilter([
            .. (data.AbortedTransactions ?? []).Select(each => new AbortedTransaction(each.ProducerId, new(each.FirstOffset))),
        ]);
        var batches = new BatchSequence(data.Records.GetValueOrDefault().Span);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (!filter.IsDropped(header, batch) && !header.IsControl)
            {
                using var records = new RecordCursor(batch.ToArray());
                while (records.MoveNext(out RecordSlice record))
                {
                    Values.Add(BitConverter.ToInt64(record.Value!.Value.Span));
                    Epochs.Add(header.LeaderEpoch);
                }
            }
            _position = header.NextOffset.Value;
        }
        return data.HighWatermark;
    }
}
