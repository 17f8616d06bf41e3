using System.ComponentModel;
using Orleans.Concurrency;

namespace StreamCoord.Grains;

/// <summary>Receives the changes of znodes. An observer implements it, or a grain of an app whose silos run StreamCoord.</summary>
[Alias("StreamCoord.IZNodeWatcher")]
public interface IZNodeWatcher : IGrainObserver
{
    /// <summary>
    /// Gets each change of one watch, in order and one at a time. If it throws or takes longer than Orleans' response timeout, it gets
    /// the same change again. After a silo's failure, it can get earlier changes again.
    /// </summary>
    [Alias("OnChange")]
    Task OnChange(ZNodeEvent change);

    /// <summary>Shows StreamCoord that an observer still exists. Do not implement it.</summary>
    [Alias("Ping"), AlwaysInterleave, EditorBrowsable(EditorBrowsableState.Never)]
    Task Ping() => Task.CompletedTask;
}

/// <summary>What happened to a znode.</summary>
public enum ZNodeEventKind
{
    /// <summary>Changes may have been missed, because the cluster no longer has them. Read the watched znodes again.</summary>
    Missed = 0,

    /// <summary>The znode was created.</summary>
    Created = 1,

    /// <summary>The znode was deleted.</summary>
    Deleted = 2,

    /// <summary>Its data was set.</summary>
    DataChanged = 3,

    /// <summary>A child was created or deleted.</summary>
    ChildrenChanged = 4,
}

/// <summary>One change of a znode. It has no data, so read the znode.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Path">The znode. For <see cref="ZNodeEventKind.Missed"/>, the watched one.</param>
/// <param name="Zxid">The number of the transaction, which is higher for a later one. One transaction can cause several events.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ZNodeEvent")]
public sealed record ZNodeEvent([property: Id(0)] ZNodeEventKind Kind, [property: Id(1)] string Path, [property: Id(2)] long Zxid);
