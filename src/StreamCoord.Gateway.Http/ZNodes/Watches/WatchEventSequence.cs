using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// Filters and numbers the events of one stream. The same events in the same order get the same ids, whether they come from the log or the
/// live watch. Used by one request.
/// </summary>
/// <param name="path">The watched znode.</param>
/// <param name="mode">The event filter.</param>
/// <param name="after">The start position. Events up to and including it are skipped.</param>
internal sealed class WatchEventSequence(string path, WatchMode mode, WatchPosition after)
{
    private WatchEvent? _newest;
    private int _index;

    /// <summary>
    /// Returns an event's position, or null if it is skipped. Consecutive equal events of one transaction are merged, for example when
    /// closing a session deletes many children.
    /// </summary>
    public WatchPosition? Place(WatchEvent watchEvent)
    {
        if (!mode.Shows(watchEvent, path) || watchEvent == _newest)
        {
            return null;
        }
        _index = watchEvent.Zxid == _newest?.Zxid ? _index + 1 : 0;
        _newest = watchEvent;
        var position = new WatchPosition(watchEvent.Zxid, _index);
        return after.IsBefore(position) ? position : null;
    }
}
