using System.Collections.Concurrent;

namespace StreamCoord.Memory;

/// <summary>
/// Bounds the grains that stay active although they hold nothing. Every name that a client asks about has a grain, even if it does not
/// exist or is refused. Thread-safe.
/// </summary>
/// <remarks>The oldest ends, and not the newest: Orleans fails a call that meets several deactivations in a row.</remarks>
internal sealed class IdleGrains(long max)
{
    // Weak, because Orleans ends most of them long before their turn.
    private readonly ConcurrentQueue<WeakReference<IIdleGrain>> _listed = new();

    public void Add(IIdleGrain grain)
    {
        _listed.Enqueue(new(grain));
        if (_listed.Count > max && _listed.TryDequeue(out WeakReference<IIdleGrain>? oldest) && oldest.TryGetTarget(out IIdleGrain? alive))
        {
            alive.Evict();
        }
    }
}

internal interface IIdleGrain
{
    /// <summary>Ends the grain if it still holds nothing. Called on any thread.</summary>
    void Evict();
}
