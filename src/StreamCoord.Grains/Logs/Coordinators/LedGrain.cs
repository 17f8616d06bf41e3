using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Coordinators;

/// <summary>Caches the reference to a led grain while its node stays the same. A mutable field of a forwarding grain.</summary>
internal struct LedGrain<T>
    where T : class, IGrainWithStringKey
{
    private (NodeId Node, T? Grain) _known;

    public T On(NodeId node, string key, IGrainFactory grains)
    {
        if (_known.Grain is null || _known.Node != node)
        {
            _known = (node, grains.GetGrain<T>(NodeKey.Of(node, key)));
        }
        return _known.Grain;
    }
}
