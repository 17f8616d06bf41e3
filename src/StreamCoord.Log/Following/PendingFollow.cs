using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Following;

/// <summary>A change that waits to be applied to a follower's log and flushed. Used by one I/O thread at a time.</summary>
internal sealed class PendingFollow(LogFollower follower, FollowedChange change) : IRoundWork
{
    private readonly TaskCompletionSource _completion = new(
        change.ResumesInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously
    );

    // The log end offset after the change.
    private Offset _end;
    private Exception? _failure;

    /// <summary>Completes once the change is as durable as it requires.</summary>
    public Task Applied => _completion.Task;

    /// <summary>Producers send their next appends only after this write is durable.</summary>
    public bool IsUrgent => true;

    public required DiskClaim Claim { get; init; }

    public long WrittenBytes => change.Batches.Length;

    public void Run()
    {
        Try(() => _end = follower.Apply(change));
        Flush();
        Complete();
    }

    public bool Write()
    {
        Try(() => _end = follower.Apply(change));
        return _failure is not null || follower.TryShareFlush();
    }

    public void Flush()
    {
        if (_failure is null && change.MustFlush)
        {
            Try(() => follower.FlushTo(_end));
        }
    }

    public void Complete() => _ = _failure is null ? _completion.TrySetResult() : _completion.TrySetException(_failure);

    private void Try(Action step)
    {
        try
        {
            step();
        }
#pragma warning disable CA1031 // Every exception is propagated through the task.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _failure = exception;
        }
    }
}
