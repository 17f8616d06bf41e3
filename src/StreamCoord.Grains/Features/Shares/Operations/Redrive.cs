using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>Gives dead letters back to their group.</summary>
internal interface IRedrive
{
    /// <summary>Returns why this letter cannot be put back, or null. An outage ends the request instead.</summary>
    Task<string?> PutBackAsync(DeadLetter letter);
}

/// <summary>Turns dead letters into jobs again, for their own group alone. For one request.</summary>
internal sealed class Redrive(IGrainFactory grains, IShareJobs jobs, TimeProvider time, string group, Func<string, bool> mayWrite)
    : IRedrive
{
    private readonly Dictionary<string, TopicReply> _topics = [];

    public async Task<string?> PutBackAsync(DeadLetter letter)
    {
        if (
            letter.Group != group
            || letter.IsOfConsumer
            || letter.Original is not { } job
            || TopicName.Check(job.Partition.Topic) is not null
            || TopicName.IsInternal(job.Partition.Topic)
        )
        {
            return "Its headers do not name a job of this queue.";
        }
        if (!mayWrite(job.Partition.Topic))
        {
            return $"You may not write to '{job.Partition.Topic}'.";
        }
        TopicReply described = await DescribeAsync(job.Partition.Topic);
        if (described.Topic is not { } topic || job.Partition.Partition >= topic.Partitions.Count)
        {
            return $"Its partition {job.Partition} no longer exists.";
        }
        if (
            TopicConfigs
                .Value(described.EffectiveConfigs ?? topic.Configs, TopicConfigs.CleanupPolicy)
                .Contains("compact", StringComparison.Ordinal)
        )
        {
            return await ReviveAsync(new(topic.Name, topic.TopicId, job.Partition.Partition), job, letter);
        }
        return (letter.HasCopy ? letter.Record : await FindOriginalAsync(job, letter)) is { } record
            ? await AppendAsync(job.Partition, record)
            : $"It has no copy, and its job {job} was deleted.";
    }

    /// <summary>Reads the record that is now at a letter's offset, if there is one. An outage ends the request.</summary>
    public static async Task<(FetchReply Reply, RecordSlice? Found)> ReadAsync(IGrainFactory grains, JobId job)
    {
        var offset = new Offset(job.Offset);
        FetchReply reply = await grains.GetGrain<IPartitionGrain>(job.Partition.ToString()).Fetch(new(offset, 1, 0));
        OperationRefusedException.ThrowIfFailed(
            reply.Error is ErrorCode.OffsetOutOfRange or ErrorCode.UnknownTopicOrPartition ? ErrorCode.None : reply.Error,
            reply.Message
        );
        for (var records = new RecordCursor(reply.Data.Bytes); records.MoveNext(out RecordSlice record); )
        {
            if (record.Offset == offset)
            {
                return (reply, record);
            }
        }
        return (reply, null);
    }

    private async Task<TopicReply> DescribeAsync(string name)
    {
        TopicReply reply = _topics[name] = _topics.GetValueOrDefault(name) ?? await grains.GetGrain<ITopicGrain>(name).Describe();
        OperationRefusedException.ThrowIfFailed(
            reply.Error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.None : reply.Error,
            reply.Message
        );
        return reply;
    }

    private async Task<string?> AppendAsync(TopicPartition partition, RecordSlice record)
    {
        RecordHeader[] headers =
        [
            new(QueueHeaders.OnlyGroup, Encoding.UTF8.GetBytes(group)),
            new(QueueHeaders.Redriven, Encoding.UTF8.GetBytes(DeadLetterBatch.MarkOf(partition.Topic, record))),
        ];
        AppendReply reply = await DeadLetterBatch.AppendAsync(
            grains.GetGrain<IPartitionGrain>(partition.ToString()),
            DeadLetterBatch.Of(record, headers, time.GetUtcNow().ToUnixTimeMilliseconds())
        );
        OperationRefusedException.ThrowIfFailed(
            reply.Error.IsRetriable() ? reply.Error : ErrorCode.None,
            $"One letter may have been put back although it is still listed, so another redrive can repeat its job. {reply.Message}"
        );
        return reply.Error == ErrorCode.None ? null : $"Topic '{partition.Topic}' refuses it: {reply.Message}";
    }

    // In a compacted topic, a new record would replace its key's later value or tombstone. So the original is delivered again.
    private async Task<string?> ReviveAsync(SharePartitionId partition, JobId job, DeadLetter letter)
    {
        if (await FindOriginalAsync(job, letter) is null)
        {
            return $"Its job {job} is gone from the compacted topic. Putting it back would overwrite the later state of its key.";
        }
        JobChangeReply reply = await jobs.ChangeAsync(group, partition, new(JobAction.Revive, [job.Offset]));
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Refusals.TryGetValue(job.Offset, out string? refusal) ? $"Its job {job} cannot return. {refusal}" : null;
    }

    private async Task<RecordSlice?> FindOriginalAsync(JobId job, DeadLetter letter) =>
        (await ReadAsync(grains, job)).Found is { } record && letter.IsOf(record) ? record : null;
}
