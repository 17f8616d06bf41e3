using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.ZooKeeper;

/// <summary>The watches that a client sets again on its next connection.</summary>
internal sealed class ClientWatches
{
    private readonly SortedSet<string> _data = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _missing = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _children = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _persistent = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _recursive = new(StringComparer.Ordinal);

    public bool AwaitsChangeOf(string path) => _data.Contains(path);

    public SetWatches2Request ToRequest(Zxid seen) =>
        new(seen, [.. _data], [.. _missing], [.. _children], [.. _persistent], [.. _recursive]);

    public void Take(Reply reply)
    {
        SortedSet<string>? paths = (reply.Call.Steps[0], reply.Error) switch
        {
            ({ Kind: StepKind.AddWatch } step, ZNodeError.Ok) => step.IsRecursive ? _recursive : _persistent,
            ({ Kind: StepKind.GetChildren, Watches: true }, ZNodeError.Ok) => _children,
            ({ Kind: StepKind.Exists, Watches: true }, ZNodeError.NoNode) => _missing,
            ({ Watches: true }, ZNodeError.Ok) => _data,
            _ => null,
        };
        paths?.Add(reply.Call.Steps[0].Path);
    }

    public void Take(Notification notification)
    {
        if (notification.Type != WatchEventType.ChildrenChanged)
        {
            _data.Remove(notification.Path);
            _missing.Remove(notification.Path);
        }
        if (notification.Type is WatchEventType.ChildrenChanged or WatchEventType.Deleted)
        {
            _children.Remove(notification.Path);
        }
    }
}
