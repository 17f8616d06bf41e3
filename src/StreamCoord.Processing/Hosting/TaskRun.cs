using System.Threading.Channels;
using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Processing.Serialization;
using StreamCoord.Processing.Stores;
using StreamCoord.Processing.Tasks;
using StreamCoord.Records;

namespace StreamCoord.Processing.Hosting;

/// <summary>
/// One run of a task: fences the previous run, restores the stores, and processes records. Each transaction contains the input offsets,
/// output and state changes. Any failure ends the run, and the next one starts from the committed state. Used once; its status can be read
/// concurrently.
/// </summary>
internal sealed class TaskRun(
    ProcessingApplication application,
    TaskId id,
    StreamCoordClient client,
    TimeProvider time,
    ChannelReader<StateQuestion> questions
) : IDisposable
{
    /// <summary>How often an idle task commits, so that its last records are purged from repartition topics too.</summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(1);

    /// <summary>
    /// How often processed records are purged from repartition topics, like Kafka Streams' <c>repartition.purge.interval.ms</c>.
    /// </summary>
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromSeconds(30);

    private readonly ProcessingTask _task = new(
        application.Topology.Parts[id.Part],
        application.Id,
        id.Partition,
        application.Options.UnreadableRecords
    );
    private volatile bool _isWell;
    private long _purgedAt = time.GetTimestamp();

    /// <summary>Whether the run is active and has committed at least once or caught up.</summary>
    public bool IsWell => _isWell;

    /// <summary>The task's record counters.</summary>
    public TaskCounters Counters => _task.Counters;

    /// <summary>Runs until it is cancelled or fails. Always ends with an exception.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled.</exception>
    /// <exception cref="ProducerFencedException">A newer run of the task has started elsewhere.</exception>
    /// <exception cref="ProcessingException">A record cannot be read or processed, or was deleted before it was processed.</exception>
    /// <exception cref="StreamCoordException">The cluster rejected a request or did not respond.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await using var writer = new TaskWriter(client, id, application.Options.CommitIntervalMs);
            await writer.TakeOverAsync(stop).ConfigureAwait(false);
            foreach (TaskStore store in _task.Stores)
            {
                await StoreRestorer.RestoreAsync(client, store, id.Partition, stop).ConfigureAwait(false);
            }
            await using TaskInputs inputs = await TaskInputs.OpenAsync(client, application.Id, _task, stop).ConfigureAwait(false);
            await ProcessAsync(inputs, writer, stop).ConfigureAwait(false);
        }
        finally
        {
            _isWell = false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _task.Dispose();

    private async Task ProcessAsync(TaskInputs inputs, TaskWriter writer, CancellationToken stop)
    {
        Task due = Task.CompletedTask;
        Task asked = questions.WaitToReadAsync(stop).AsTask();
        Task renewal = Task.Delay(RenewalInterval, time, stop);
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            if (!writer.IsOpen && asked.IsCompleted)
            {
                Answer();
                asked = questions.WaitToReadAsync(stop).AsTask();
            }
            if (writer.IsOpen && due.IsCompleted)
            {
                await CommitAsync(inputs, writer, stop).ConfigureAwait(false);
            }
            else if (await inputs.TakeAsync().ConfigureAwait(false))
            {
                if (!writer.IsOpen)
                {
                    await writer.BeginAsync(stop).ConfigureAwait(false);
                    due = Task.Delay(TimeSpan.FromMilliseconds(application.Options.CommitIntervalMs), time, stop);
                }
                try
                {
                    inputs.Process(_task);
                }
                catch (SerdePendingException pending)
                {
                    await pending.Ready.WaitAsync(stop).ConfigureAwait(false);
                }
                await writer.SendAsync(_task.Output, stop).ConfigureAwait(false);
            }
            else if (!writer.IsOpen && renewal.IsCompleted)
            {
                await writer.BeginAsync(stop).ConfigureAwait(false);
                renewal = Task.Delay(RenewalInterval, time, stop);
            }
            else
            {
                _isWell = _isWell || inputs.AreCaughtUp;
                await Task.WhenAny(inputs.Coming, writer.IsOpen ? due : Task.WhenAny(asked, renewal)).ConfigureAwait(false);
            }
        }
    }

    private async Task CommitAsync(TaskInputs inputs, TaskWriter writer, CancellationToken stop)
    {
        _task.Flush();
        await writer.SendAsync(_task.Output, stop).ConfigureAwait(false);
        IReadOnlyList<OffsetToCommit> processed = inputs.Offsets(_task.StreamTimeMs);
        await writer.CommitAsync(processed, stop).ConfigureAwait(false);
        _isWell = true;
        if (time.GetElapsedTime(_purgedAt) >= PurgeInterval)
        {
            _purgedAt = time.GetTimestamp();
            foreach (OffsetToCommit offset in processed.Where(offset => _task.IsRepartition(offset.Partition)))
            {
                await client.Topics.DeleteRecordsAsync(offset.Partition, offset.Offset, stop).ConfigureAwait(false);
            }
        }
    }

    private void Answer()
    {
        using var value = new PooledBuffer();
        while (questions.TryRead(out StateQuestion? question))
        {
            value.Truncate(0);
            bool isThere = _task.StoreOf(question.Store).TryRead(question.Key, value, out long timestampMs);
            question.Answer.SetResult(new StoredBytes(isThere ? value.WrittenSpan.ToArray() : null, timestampMs));
        }
    }
}
