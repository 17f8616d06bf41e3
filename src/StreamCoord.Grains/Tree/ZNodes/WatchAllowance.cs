using StreamCoord.Events;
using StreamCoord.Memory;

namespace StreamCoord.Grains.ZNodes;

/// <summary>One connection's part of the limit on watches. Guarded by the tree's Gate.</summary>
internal sealed class WatchAllowance(ClientLimit? limit)
{
    // Most watches then leave the shared limit alone.
    private const int BlockSize = 16;

    private string? _client;
    private int _count;

    /// <summary>Makes room for one watch more than the connection has, or returns why there is none.</summary>
    /// <param name="origin">The client; null for the service, which has no limit.</param>
    /// <param name="used">The paths that the connection watches.</param>
    /// <param name="isMoving">Whether the client had the watch on its last connection.</param>
    public string? TryExceed(Origin? origin, int used, bool isMoving)
    {
        if (used < _count || origin is null || limit is null)
        {
            return null;
        }
        string? refusal = limit.TryAdd(_client ??= ClientLimits.NameOf(origin), BlockSize, isMoving);
        _count += refusal is null ? BlockSize : 0;
        return refusal;
    }

    /// <summary>Gives back what is not used.</summary>
    public void ShrinkTo(int used)
    {
        if (used < _count)
        {
            limit!.Release(_client!, _count - used);
            _count = used;
        }
    }
}
