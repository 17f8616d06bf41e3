using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Tables;
using StreamCoord.Tables.Writing;

namespace StreamCoord.Grains.Tables;

/// <summary>
/// Runs a table's writer while this silo leads the topic's first partition. It commits when a reader asks, when the backlog is large, and
/// after the commit interval. Thread-safe.
/// </summary>
internal sealed class LedTable(TableTopic topic, LeaderTerm term, TableServices services, TableMetrics metrics)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPauseMax = TimeSpan.FromSeconds(30);

    // Shorter failures are part of every change of leader.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly TablePartitions _partitions = new(topic, services);

    // Guards _demand and _next. _demand completes when a reader asks for a round, and _next when that round has ended.
    private readonly Lock _lock = new();
    private TaskCompletionSource _demand = NewSignal();
    private TaskCompletionSource _next = NewSignal();

    // Written by the loop or its maintenance; read from any thread.
    private volatile TableWriter? _writer;
    private volatile Failure? _appendFailure;
    private volatile Failure? _mergeFailure;
    private long _lagOffsets;

    // Used only by the loop.
    private Task _maintenance = Task.CompletedTask;
    private long? _appendedAt;
    private long _recordBytes = 1_024;
    private bool _hasMore;

    // Readers that arrive within this time share a commit. It grows with the snapshots, because each commit writes them all.
    private TimeSpan CommitPause => TimeSpan.FromMilliseconds(Math.Clamp(_writer?.Snapshots ?? 0, 200, 700));

    public TableTopic Topic => topic;

    public LeaderTerm Term => term;

    /// <summary>Null while the table is being opened.</summary>
    public TableState? State => _writer?.State;

    public long LagOffsets => Volatile.Read(ref _lagOffsets);

    /// <summary>Why the last round has failed, or null.</summary>
    public string? LastFailure => (_appendFailure ?? _mergeFailure)?.Message;

    /// <summary>A failure that has lasted, or null.</summary>
    public string? Problem =>
        new[] { _appendFailure, _mergeFailure }
            .FirstOrDefault(each => each is not null && services.Time.GetElapsedTime(each.Since) >= Patience)
            ?.Message;

    /// <summary>Completes after a round that began after this call, whether it has succeeded or not.</summary>
    public Task CommitAsync()
    {
        lock (_lock)
        {
            _demand.TrySetResult();
            return _next.Task;
        }
    }

    /// <summary>Runs until it is stopped. Never throws.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            (bool isDemanded, TaskCompletionSource round) = BeginRound();
            _appendFailure = await TryAsync(_appendFailure, () => RunRoundAsync(isDemanded, stop));
            round.SetResult();
            await PauseAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        BeginRound().Round.SetResult();
        await _maintenance;
        _writer?.Dispose();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private (bool IsDemanded, TaskCompletionSource Round) BeginRound()
    {
        lock (_lock)
        {
            (bool, TaskCompletionSource) round = (_demand.Task.IsCompleted, _next);
            (_demand, _next) = (NewSignal(), NewSignal());
            return round;
        }
    }

    private async Task PauseAsync(CancellationToken stop)
    {
        TimeSpan? failing = _appendFailure is { } failure ? services.Time.GetElapsedTime(failure.Since) : null;
        if (_hasMore)
        {
            return;
        }
        await Task.Delay(failing > Patience ? BusyPause : CommitPause, services.Time, stop);
        TimeSpan pause =
            failing is { } age ? TimeSpan.FromTicks(Math.Min(age.Ticks, RetryPauseMax.Ticks))
            : LagOffsets > 0 ? BusyPause
            : IdlePause;
        // Only this loop replaces _demand.
        await _demand.Task.WaitAsync(pause, services.Time, stop);
    }

    private async Task RunRoundAsync(bool isDemanded, CancellationToken stop)
    {
        bool isDue = isDemanded || _hasMore || _appendFailure is not null;
        _hasMore = false;
        TableWriter writer = await EnsureWriterAsync(stop);
        PartitionDescription[] logs = await _partitions.DescribeAsync();
        MeasureLag(writer.State, logs);
        // A reader waits for at most the backlog that is left here.
        isDue |= LagOffsets * _recordBytes >= services.Options.CommitBytes / 4;
        isDue |= _appendedAt is not { } at || services.Time.GetElapsedTime(at).TotalMilliseconds >= services.Options.CommitIntervalMs;
        if (!isDue)
        {
            return;
        }
        AppendOutcome outcome = await services.Appends.RunAsync(() => writer.AppendAsync(logs, stop), stop);
        (_appendedAt, _hasMore) = (services.Time.GetTimestamp(), outcome.HasMore);
        _recordBytes = outcome.Rows + outcome.Errors > 0 ? outcome.SizeBytes / (outcome.Rows + outcome.Errors) : _recordBytes;
        metrics.Rows.Add(outcome.Rows, TableMetrics.TagOf(topic));
        metrics.RestRows.Add(outcome.RestRows, TableMetrics.TagOf(topic));
        metrics.BadRecords.Add(outcome.Errors, TableMetrics.TagOf(topic));
        MeasureLag(writer.State, logs);
        _maintenance = _maintenance.IsCompleted ? Task.Run(() => MaintainAsync(writer, stop), CancellationToken.None) : _maintenance;
        if (outcome.Problems is [var problem, ..])
        {
            throw new TableException(problem);
        }
    }

    private async Task<TableWriter> EnsureWriterAsync(CancellationToken stop)
    {
        if (_writer is { } open && await open.IsCurrentAsync())
        {
            return open;
        }
        await _maintenance;
        _writer?.Dispose();
        _writer = null;
        // A deposed leader that opened the table would fence its successor.
        string? obstacle = term.HoldsLease ? TableLibraries.FindObstacle() : "This broker cannot confirm that it leads partition 0.";
        if (obstacle is not null)
        {
            throw new TableException(obstacle);
        }
        await services.Nodes.SyncAsync();
        (_appendedAt, _mergeFailure) = (null, null);
        return _writer = await services.Openings.RunAsync(
            () => TableWriter.OpenAsync(services.ContextOf(topic, _partitions), _partitions.Count, stop),
            stop
        );
    }

    private async Task MaintainAsync(TableWriter writer, CancellationToken stop)
    {
        // A merge that fails has read and written much, so it is not tried after every commit.
        if (_mergeFailure is { } failed && services.Time.GetElapsedTime(failed.Last) < RetryPauseMax)
        {
            return;
        }
        _mergeFailure = await TryAsync(_mergeFailure, async () =>
        {
            while (await services.Merges.RunAsync(() => writer.MaintainAsync(stop), stop)) { }
        });
    }

    private void MeasureLag(TableState state, PartitionDescription[] logs) =>
        Volatile.Write(
            ref _lagOffsets,
            logs.Select((log, partition) => state.LagOf(partition, log.LogStartOffset, log.HighWatermark)).Sum()
        );

    private async Task<Failure?> TryAsync(Failure? before, Func<Task> work) =>
        await services.Attempts.TryAsync(work) is { } message && services.Time.GetTimestamp() is var now
            ? new(message, before?.Since ?? now, now)
            : null;

    /// <summary>The last of several failures in a row, and the timestamps of the first and the last.</summary>
    private sealed record Failure(string Message, long Since, long Last);
}
