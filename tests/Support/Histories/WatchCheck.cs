using StreamCoord.ZNodes;

namespace StreamCoord.TestSupport.Histories;

/// <summary>
/// A session gets a watch's event before any reply that includes the change, and gets no other events. One-time watches outlast a
/// reconnection. As in ZooKeeper, persistent ones miss what happens meanwhile, and so does a watch for a znode that comes and goes.
/// </summary>
internal sealed class WatchCheck
{
    private readonly TreeFacts _facts;
    private readonly List<Watch> _watches = [];

    // As in ZooKeeper, each restored watch gets an event of its own. These were ended by another's, so theirs is still to come.
    private readonly List<Watch> _owed = [];
    private readonly HashSet<Change> _notified = [];
    private readonly List<string> _failures = [];
    private Notification? _last;

    private WatchCheck(TreeFacts facts) => _facts = facts;

    private enum Kind
    {
        Data,
        Creation,
        Children,
        Persistent,
        Recursive,
    }

    public static IEnumerable<string> Run(TreeFacts facts) => facts.Sessions.SelectMany(session => new WatchCheck(facts).Follow(session));

    private static Kind? KindOf(Reply reply) =>
        (reply.Call.Steps[0], reply.Error) switch
        {
            ({ Kind: StepKind.AddWatch } step, ZNodeError.Ok) => step.IsRecursive ? Kind.Recursive : Kind.Persistent,
            ({ Kind: StepKind.GetChildren, Watches: true }, ZNodeError.Ok) => Kind.Children,
            ({ Kind: StepKind.Exists, Watches: true }, ZNodeError.NoNode) => Kind.Creation,
            ({ Watches: true }, ZNodeError.Ok) => Kind.Data,
            _ => null,
        };

    private List<string> Follow(SessionHistory session)
    {
        foreach (Message message in session.Received)
        {
            _watches.RemoveAll(watch => !session.RestoresWatches && watch.Connection != message.Connection);
            if (message is Reply reply)
            {
                Take(reply);
            }
            else
            {
                Take(session, (Notification)message);
            }
        }
        return _failures;
    }

    private void Take(SessionHistory session, Notification notification)
    {
        if (_owed.Find(IsFired) is { } restored)
        {
            _owed.Remove(restored);
            return;
        }
        if (!_watches.Exists(IsFired))
        {
            _failures.Add($"{session} has no watch for {notification}.");
        }
        List<Watch> ended = _watches.FindAll(watch => !watch.IsPersistent && IsFired(watch));
        _owed.AddRange(ended.Where(watch => watch.Connection != notification.Connection).Skip(1));
        _watches.RemoveAll(ended.Contains);
        if (notification.Zxid is { } zxid)
        {
            bool isRepeated = !_notified.Add(new Change(notification.Path, notification.Type, zxid));
            if (_last?.Connection == notification.Connection && (isRepeated || zxid < _last.Zxid))
            {
                _failures.Add($"{session} got {notification} with zxid {zxid} again, or after {_last} with zxid {_last.Zxid}.");
            }
            _last = notification;
        }

        bool IsFired(Watch watch) => watch.Covers(notification.Path, notification.Type);
    }

    private void Take(Reply reply)
    {
        _owed.Clear();
        foreach (Watch watch in _watches)
        {
            if (watch.Connection != reply.Connection && watch.Kind is not (Kind.Data or Kind.Children))
            {
                // What was missed while disconnected is forgiven, unless the znode is still there.
                bool mayBeGone = !_facts.Sightings.Any(each =>
                    watch.Kind == Kind.Creation && ReferenceEquals(each.Reply, reply) && each.Path == watch.Path && each.Result is not null
                );
                watch.Checked = mayBeGone ? reply.Zxid : watch.Checked;
            }
            IEnumerable<Change> changes = watch.Kind == Kind.Recursive ? _facts.Changes : _facts.ChangesOf(watch.Path);
            _failures.AddRange(
                from change in changes.TakeWhile(each => each.Zxid <= reply.Zxid)
                where change.Zxid > watch.Checked && watch.Covers(change.Path, change.Type)
                where !(watch.IsPersistent && _notified.Contains(change))
                select $"{reply} before the event for {change}, which it has watched since {watch.Origin}."
            );
            (watch.Checked, watch.Connection) = (reply.Zxid, reply.Connection);
        }
        string path = reply.Call.Steps[0].Path;
        if (KindOf(reply) is { } kind && !_watches.Exists(watch => (watch.Kind, watch.Path) == (kind, path)))
        {
            _watches.Add(new Watch(kind, path, reply.Call) { Checked = reply.Zxid, Connection = reply.Connection });
        }
    }

    private sealed record Watch(Kind Kind, string Path, Call Origin)
    {
        /// <summary>Nothing up to this zxid is owed to the watch.</summary>
        public Zxid Checked { get; set; }

        public int Connection { get; set; }

        public bool IsPersistent => Kind is Kind.Persistent or Kind.Recursive;

        public bool Covers(string path, WatchEventType type) =>
            Kind switch
            {
                Kind.Recursive => type != WatchEventType.ChildrenChanged && $"{path}/".StartsWith($"{Path}/", StringComparison.Ordinal),
                Kind.Persistent => path == Path,
                Kind.Children => path == Path && type is WatchEventType.ChildrenChanged or WatchEventType.Deleted,
                _ => path == Path && type != WatchEventType.ChildrenChanged,
            };
    }
}
