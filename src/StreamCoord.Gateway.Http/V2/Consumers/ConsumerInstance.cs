using Microsoft.Extensions.Logging;
using StreamCoord.Groups;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// A v2 consumer: its state and, while subscribed, its group membership. Client operations run one at a time; disposal cancels them.
/// Thread-safe. The consumer exists only on this silo: if the silo stops, the group continues without it.
/// </summary>
internal sealed class ConsumerInstance : IAsyncDisposable
{
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IConsumerGroupGrain _group;

    // Serializes client operations and disposal.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly CancellationTokenSource _ended = new();
    private readonly ConsumerReader _reader;

    // The membership loop's cancellation source, instance and task. Guarded by _turn. The first two are null unless subscribed.
    private CancellationTokenSource? _leaving;
    private GroupMembership? _membership;
    private Task _member = Task.CompletedTask;

    // Atomically replaced and completed whenever the assignment may have changed.
    private TaskCompletionSource _changed = NewSignal();

    // The timestamp at which the last operation ended. Accessed with Volatile.
    private long _usedAt;

    // The number of running or queued operations. Updated with Interlocked.
    private int _usesCount;

    /// <summary>Creates a consumer with no subscription or assignment.</summary>
    public ConsumerInstance(IGrainFactory grains, ConsumerConfig config, RequestMemory memory, TimeProvider time, ILogger logger)
    {
        (_grains, Config, _time, _logger) = (grains, config, time, logger);
        _group = grains.GetGrain<IConsumerGroupGrain>(config.Group);
        Offsets = new OffsetStore(_group, State);
        Receipts = new Receipts(State, Offsets);
        _reader = new ConsumerReader(grains, config, State, Offsets, memory, time);
        _usedAt = time.GetTimestamp();
    }

    /// <summary>The consumer's settings.</summary>
    public ConsumerConfig Config { get; }

    /// <summary>Its partitions and positions.</summary>
    public ConsumerState State { get; } = new();

    /// <summary>Its group's offsets.</summary>
    public OffsetStore Offsets { get; }

    /// <summary>Its uncommitted poll, if it is of /v1. Used only within <see cref="UseAsync{T}"/>.</summary>
    public Receipts Receipts { get; }

    /// <summary>The time since the last operation, or zero while one is in progress.</summary>
    public TimeSpan Idle => Volatile.Read(ref _usesCount) > 0 ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _usedAt));

    /// <summary>Runs a client operation after all earlier ones.</summary>
    /// <exception cref="RequestException">The consumer was deleted in the meantime.</exception>
    public async Task<T> UseAsync<T>(Func<CancellationToken, Task<T>> use, CancellationToken stop)
    {
        Interlocked.Increment(ref _usesCount);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop, _ended.Token);
        try
        {
            await _turn.WaitAsync(over.Token);
            try
            {
                return await use(over.Token);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException) when (_ended.IsCancellationRequested)
        {
            throw new RequestException(V2Errors.ConsumerNotFound(Config.Group, Config.Name));
        }
        finally
        {
            Volatile.Write(ref _usedAt, _time.GetTimestamp());
            Interlocked.Decrement(ref _usesCount);
        }
    }

    /// <inheritdoc cref="UseAsync{T}"/>
    public Task UseAsync(Func<CancellationToken, Task> use, CancellationToken stop) =>
        UseAsync(
            async over =>
            {
                await use(over);
                return 0;
            },
            stop
        );

    /// <summary>Joins the group with a new subscription, ending any previous membership first.</summary>
    /// <param name="subscribe">Updates the state. Returns an error message, or null on success.</param>
    /// <param name="isReadable">Filters the topics that a pattern may match.</param>
    /// <exception cref="RequestException">The consumer has a manual assignment or the other kind of subscription.</exception>
    public async Task SubscribeAsync(Func<ConsumerState, string?> subscribe, Func<string, bool> isReadable)
    {
        if (subscribe(State) is { } problem)
        {
            RequestException.Throw(V2Errors.IllegalState(problem));
        }
        await LeaveAsync();
        _leaving = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        _membership = new GroupMembership(new SubscribedTopics(_grains, State, isReadable), _group, Config, State, Offsets, _time, _logger)
        {
            Changed = Signal,
        };
        _member = KeepAsync(_membership, _leaving.Token);
    }

    /// <summary>Leaves the group and clears the assignment.</summary>
    public async Task UnsubscribeAsync()
    {
        await LeaveAsync();
        State.Unsubscribe();
    }

    /// <summary>Reads records.</summary>
    /// <param name="records">Receives the records.</param>
    /// <param name="timeout">How long to wait if no records are available.</param>
    /// <param name="requireReading">Throws if the caller may no longer read a topic.</param>
    /// <param name="stop">Cancels the read.</param>
    public async Task ReadAsync(ConsumedRecords records, TimeSpan timeout, Action<string> requireReading, CancellationToken stop)
    {
        if (State.Kind == SubscriptionKind.None)
        {
            RequestException.Throw(V2Errors.IllegalState("Consumer is not subscribed to any topics or assigned any partitions."));
        }
        if (Config.CommitsItself)
        {
            await Offsets.TryCommitAllAsync();
        }
        foreach (string topic in State.Assignment.Select(partition => partition.Topic).Distinct())
        {
            requireReading(topic);
        }
        await _reader.ReadAsync(records, timeout, () => Volatile.Read(ref _changed).Task, () => _membership?.Problem, stop);
    }

    /// <summary>Cancels pending operations, commits if auto-commit is on, and leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _turn.WaitAsync();
        if (State.Kind == SubscriptionKind.Assigned && Config.CommitsItself)
        {
            await Offsets.TryCommitAllAsync();
        }
        await LeaveAsync();
        _turn.Release();
    }

    private async Task LeaveAsync()
    {
        if (_leaving is null)
        {
            return;
        }
        await _leaving.CancelAsync();
        await _member;
        _leaving.Dispose();
        (_leaving, _membership) = (null, null);
    }

    private async Task KeepAsync(GroupMembership membership, CancellationToken stop)
    {
        try
        {
            await membership.RunAsync(stop);
        }
        catch (Exception exception)
        {
            // A bug. The consumer stops reading and remains until it is deleted or expires.
            _logger.Failed(exception, Config.Name, Config.Group);
        }
    }

    private void Signal() => Interlocked.Exchange(ref _changed, NewSignal()).TrySetResult();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
