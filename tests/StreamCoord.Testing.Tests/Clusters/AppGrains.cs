using System.Collections.Concurrent;
using StreamCoord.Grains;

namespace StreamCoord.Testing.Tests.Clusters;

// Orleans gives these classes the grain types of StreamCoord's own. Every server of this project starts beside them.

public interface INamedGrain : IGrainWithStringKey
{
    Task<string> GetGrainType();
}

public abstract class NamedGrain : Grain, INamedGrain
{
    public Task<string> GetGrainType() => Task.FromResult($"{this.GetGrainId().Type}");
}

public sealed class TopicGrain : NamedGrain;

public sealed class PartitionGrain : NamedGrain;

public sealed class TransactionGrain : NamedGrain;

public sealed class ZNodeTreeGrain : NamedGrain;

public interface IRecorderGrain : IGrainWithStringKey
{
    /// <summary>Watches the subtree that the key names.</summary>
    Task Follow();
}

/// <summary>Keeps its events outside its activation, and ends that after each call.</summary>
public sealed class RecorderGrain : Grain, IRecorderGrain, IZNodeWatcher
{
    private static readonly ConcurrentQueue<(string Key, ZNodeEvent Change)> Events = new();

    public static ZNodeEvent[] EventsOf(string key) => [.. Events.Where(each => each.Key == key).Select(each => each.Change)];

    public Task Follow() => GrainFactory.GetGrain<IZNode>(this.GetPrimaryKeyString()).Watch(this.AsReference<IZNodeWatcher>(), true);

    public Task OnChange(ZNodeEvent change)
    {
        Events.Enqueue((this.GetPrimaryKeyString(), change));
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}
