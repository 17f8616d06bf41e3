using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Problems;

/// <summary>The wall clock of one node. Key: <see cref="NodeKey"/> of the node.</summary>
[Alias("StreamCoord.INodeClockGrain")]
internal interface INodeClockGrain : IGrainWithStringKey
{
    /// <summary>Returns the milliseconds since 1970, or null if the node doubts its clock.</summary>
    [Alias("FindTrustedMs")]
    Task<long?> FindTrustedMs();

    /// <inheritdoc cref="ServiceClock.Confirm"/>
    [Alias("Confirm")]
    Task Confirm();
}

/// <inheritdoc cref="INodeClockGrain"/>
[Reentrant, NodePlacement, GrainType("node-clock")]
internal sealed class NodeClockGrain(TimeProvider time, IClusterNodes nodes, IEventLog? events = null) : Grain, INodeClockGrain
{
    private bool IsInDoubt => time is ServiceClock clock && (clock.UnconfirmedGap is not null || clock.UnconfirmedJump > TimeSpan.Zero);

    public Task<long?> FindTrustedMs() => Task.FromResult<long?>(IsInDoubt ? null : time.Read().NowMs);

    public Task Confirm()
    {
        if (IsInDoubt)
        {
            ((ServiceClock)time).Confirm();
            events?.Changed("Confirmed the clock of", SubjectKinds.Broker, $"{nodes.Self}");
        }
        return Task.CompletedTask;
    }
}
