using System.IO.Pipelines;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// One client's live stream of a topic. Tails every partition, including those added later, until canceled or the topic is deleted. Used by
/// one request.
/// </summary>
internal sealed class RecordStream(
    IGrainFactory grains,
    string topic,
    TopicId topicId,
    IsolationLevel isolation,
    PipeWriter output,
    RequestMemory memory,
    TimeProvider time,
    TimeSpan heartbeat,
    TopicDecoder? decoder
)
{
    private const int FetchBytesMax = 256 * 1024;
    private const int FetchBytesMin = 16 * 1024;
    private const int FetchBytesOfAllPartitions = 2 * 1024 * 1024;

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _tails = [];

    /// <summary>Streams until <paramref name="stop"/>, which ends it without an exception.</summary>
    /// <param name="partitionCount">The current partition count.</param>
    /// <param name="position">The start position. Partitions not in it start at their first record.</param>
    /// <param name="stop">Canceled on client disconnect or shutdown.</param>
    public async Task RunAsync(int partitionCount, StreamPosition position, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var events = new StreamOutput(position, isolation, output, memory, time, decoder);
        Task heartbeats = Task.CompletedTask;
        try
        {
            await events.WritePositionAsync($"topic {topic}", ended.Token);
            (Offset, ReadHistory)[] starts =
            [
                .. Enumerable.Range(0, partitionCount).Select(each => (position[each] ?? Offset.Zero, position.FindHistory(each))),
            ];
            AddTails(partitionCount, partition => starts[partition], events, ended.Token);
            heartbeats = EndWithAsync(BeatAsync(events, ended.Token));
            await _ended.Task.WaitAsync(ended.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The usual end of a stream.
        }
        finally
        {
            await ended.CancelAsync();
            await heartbeats.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_tails);
        }
    }

    private void AddTails(
        int partitionCount,
        Func<int, (Offset From, ReadHistory History)> startOf,
        StreamOutput events,
        CancellationToken stop
    )
    {
        int maxBytes = Math.Clamp(FetchBytesOfAllPartitions / Math.Max(1, partitionCount), FetchBytesMin, FetchBytesMax);
        for (int partition = _tails.Count; partition < partitionCount; partition++)
        {
            var tail = new PartitionTail(TopicLookup.Leader(grains, topic, partition), partition, maxBytes, isolation, events, time);
            (Offset from, ReadHistory history) = startOf(partition);
            _tails.Add(EndWithAsync(tail.RunAsync(topicId, from, history, stop)));
        }
    }

    // The stream ends as soon as any tail or the heartbeat ends, for any reason.
    private async Task EndWithAsync(Task part)
    {
        await part.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.TrySetFromTask(part);
    }

    private async Task BeatAsync(StreamOutput events, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(heartbeat, time);
        while (await timer.WaitForNextTickAsync(stop))
        {
            await events.WritePositionAsync("heartbeat", stop);
            int partitionCount = await CountPartitionsAsync(stop);
            AddTails(partitionCount, _ => (Offset.Zero, ReadHistory.First), events, stop);
        }
    }

    /// <summary>Returns the topic's partition count, or the current number of tails if the lookup fails.</summary>
    private async Task<int> CountPartitionsAsync(CancellationToken stop)
    {
        try
        {
            TopicReply reply = await grains.GetGrain<ITopicGrain>(topic).Describe().WaitAsync(stop);
            return reply.Topic?.Partitions.Count ?? _tails.Count;
        }
        catch (Exception exception)
            when (exception is not OperationCanceledException && FailureTranslation.Expected(exception) is { IsRetriable: true })
        {
            return _tails.Count;
        }
    }
}
