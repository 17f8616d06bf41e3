using StreamCoord.Grains.Embedding;

namespace StreamCoord.Server;

/// <summary>The system clock, with timers whose exceptions stop the node instead of the process.</summary>
internal sealed class GuardedTimers(CallbackGuard guard) : TimeProvider
{
    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(_ => guard.Run(callback.Invoke, state), null, dueTime, period);
}
