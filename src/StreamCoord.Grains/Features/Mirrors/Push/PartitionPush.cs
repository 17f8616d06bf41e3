using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Records;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Copies a range of one partition to the same partition of another cluster. Records keep their bytes, timestamps and codec, but are
/// put into new batches and lose their conditions. One call at a time.
/// </summary>
internal sealed class PartitionPush(TopicId topicId, int index, IPartitionGrain leader, Offset from, Offset to)
{
    // Below Kafka's default limit for a batch, even without compression.
    private const int BatchBytes = 512 * 1024;

    // For the markers of a transaction that has just ended.
    private const int WaitMs = 2_000;

    private int _sequence;

    public int Index => index;

    /// <summary>The target has all records before this offset.</summary>
    public Offset Next { get; private set; } = from;

    public Offset To => to;

    public long Records { get; private set; }

    public HashSet<string> Warnings { get; } = [];

    /// <summary>Refuses offsets of another topic. Null is an id that is not known.</summary>
    public static void RequireTopic(TopicId? meant, TopicId? found) =>
        MirrorException.ThrowIfFailed(
            meant is null || found is null || meant == found ? ErrorCode.None : ErrorCode.UnknownTopicId,
            "The topic was deleted and created again, so the offsets belong to other records. Copy the new topic from its start."
        );

    /// <summary>Copies the records of one read.</summary>
    public async Task StepAsync(RemoteProducer producer, CancellationToken stop)
    {
        FetchReply read = await leader.Fetch(new(Next, BatchBytes, WaitMs, IsolationLevel.ReadCommitted));
        using RecordData data = read.Data;
        RequireTopic(topicId, read.TopicId);
        if (read.Error == ErrorCode.OffsetOutOfRange && read.LogStartOffset > Next)
        {
            Offset start = Offset.Min(read.LogStartOffset, to);
            Warnings.Add($"Partition {index}: Offsets {Next} to {start + -1} were deleted here before they were copied.");
            Next = start;
            return;
        }
        MirrorException.ThrowIfFailed(read.Error, read.Message);
        MirrorException.ThrowIfFailed(
            data.Bytes.IsEmpty ? ErrorCode.OffsetNotAvailable : ErrorCode.None,
            read.LastStableOffset <= Next
                ? $"A transaction is open at offset {read.LastStableOffset}. Let its producer end it, or wait for its timeout."
                : $"Offset {Next} cannot be read now. Retry."
        );
        (List<RecordSlice> pending, long sizeBytes, CompressionCodec codec, Offset end) = ([], 0, default, Next);
        foreach (CommittedRecords batch in CommittedRecords.Of(read, Next))
        {
            foreach (RecordSlice record in batch.Records.Where(record => record.Offset < to))
            {
                if (batch.Codec != codec || sizeBytes + record.SizeBytes > BatchBytes)
                {
                    await SendAsync(producer, pending, codec, stop);
                    (pending, sizeBytes, codec) = ([], 0, batch.Codec);
                }
                pending.Add(record);
                sizeBytes += record.SizeBytes;
            }
            end = batch.Next;
        }
        await SendAsync(producer, pending, codec, stop);
        Next = Offset.Min(end, to);
    }

    private async Task SendAsync(RemoteProducer producer, List<RecordSlice> records, CompressionCodec codec, CancellationToken stop)
    {
        if (records is [])
        {
            return;
        }
        try
        {
            using RecordData batch = Build(producer, records, codec);
            if (!await producer.SendAsync(index, batch.Bytes, stop))
            {
                Warnings.Add("The target has replaced the timestamps, because its topic has message.timestamp.type=LogAppendTime.");
            }
            _sequence = (_sequence + records.Count) & int.MaxValue;
            (Next, Records) = (records[^1].Offset + 1, Records + records.Count);
        }
        catch (KafkaClientException failure) when (failure.Error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
        {
            MirrorException.ThrowIfFailed(
                records is [_] ? failure.Error : ErrorCode.None,
                $"The record at offset {records[0].Offset} is too large for the target. Raise max.message.bytes of its topic."
            );
            await SendAsync(producer, records[..(records.Count / 2)], codec, stop);
            await SendAsync(producer, records[(records.Count / 2)..], codec, stop);
        }
        catch (KafkaClientException failure) when (failure.Error.IsRetriable())
        {
            throw new MirrorException(
                failure.Error,
                $"{failure.Message} It may have stored offsets {records[0].Offset} to {records[^1].Offset}, "
                    + "which would then be copied twice."
            );
        }
    }

    private RecordData Build(RemoteProducer producer, List<RecordSlice> records, CompressionCodec codec)
    {
        using var batch = new RecordBatchBuilder
        {
            Codec = codec,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            BaseSequence = _sequence,
        };
        records.ForEach(record => Copy(record, batch));
        return batch.Build();
    }

    // The target gets the records as a producer's, so it would check their conditions against other offsets.
    private static void Copy(RecordSlice record, RecordBatchBuilder batch)
    {
        if (record.Headers.FindLast(AppendCondition.HeaderNameUtf8).IsNull)
        {
            batch.AppendCopy(record.TimestampMs, record);
        }
        else
        {
            batch.AppendCopy(record.TimestampMs, record, header => header == AppendCondition.HeaderName);
        }
    }
}
