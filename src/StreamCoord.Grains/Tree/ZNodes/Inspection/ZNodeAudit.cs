using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>
/// Records the committed znode writes of this silo's clients. A client's first writes in a second get an event each. Its other writes only
/// add their zxid to one event, which is enough to find their author later. Thread-safe.
/// </summary>
internal sealed class ZNodeAudit
{
    private const int DetailedPerClientMax = 10;
    private const int DetailedMax = 100;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly EventLog _events;
    private readonly SessionClients _clients;
    private readonly TimeProvider _time;
    private readonly ZNodeWrites _writes;

    // The clients that wrote in the current window. Also the lock for the fields below.
    private readonly Dictionary<Origin, Writer> _writers = [];
    private long _windowStartedAt;
    private int _detailed;

    public ZNodeAudit(EventLog events, SessionClients clients, ZNodeOptions options, TimeProvider time)
    {
        (_events, _clients, _time, _writes) = (events, clients, time, new ZNodeWrites(options.ServiceRoot));
        events.Collecting += Collect;
    }

    public void Record(IReadOnlyList<WriteRequest> requests, IReadOnlyList<ZNodeReply> replies)
    {
        lock (_writers)
        {
            Writer? writer = null;
            for (int i = 0; i < requests.Count; i++)
            {
                ((ZNodeCaller caller, WriteOperation operation), ZNodeReply reply) = (requests[i], replies[i]);
                if (!reply.IsOk || caller.Origin is not { } origin)
                {
                    continue;
                }

                if (reply.Session is { } opened)
                {
                    _clients.Note(opened.Session, origin);
                }
                else if (operation is CloseSessionOperation close)
                {
                    RecordEnd(close.Session, close.Session == caller.Session, origin, reply.Zxid);
                }
                else if (ZNodeWrites.IsChange(operation))
                {
                    writer = writer?.Origin == origin ? writer : WriterOf(origin);
                    Record(writer, operation, reply);
                }
            }
        }
    }

    private Writer WriterOf(Origin origin)
    {
        if (_time.GetElapsedTime(_windowStartedAt) >= Window)
        {
            Collect();
            _writers.Clear();
            (_windowStartedAt, _detailed) = (_time.GetTimestamp(), 0);
        }

        return _writers.TryGetValue(origin, out Writer? writer) ? writer : _writers[origin] = new Writer(origin);
    }

    private void Record(Writer writer, WriteOperation operation, ZNodeReply reply)
    {
        if (_writes.IsAdministrative(operation))
        {
            foreach (RecordedEvent change in ZNodeWrites.Describe(operation, reply, writer.Origin, _writes.IsAdministrative))
            {
                _events.Record(EventPartition.Changes, change);
            }
        }
        else if (writer.Detailed < DetailedPerClientMax && _detailed < DetailedMax)
        {
            foreach (
                RecordedEvent change in ZNodeWrites
                    .Describe(operation, reply, writer.Origin, ZNodeWrites.IsChange)
                    .Take(DetailedPerClientMax)
            )
            {
                _events.Record(EventPartition.Routine, change);
                writer.Detailed++;
                _detailed++;
            }
        }
        else
        {
            if (writer.First is null)
            {
                writer.First = ZNodeWrites.Describe(operation, reply, writer.Origin, ZNodeWrites.IsChange).First() with
                {
                    TimestampMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
                };
                _events.ScheduleFlush();
            }

            writer.Zxids.Add(reply.Zxid);
        }
    }

    private void RecordEnd(SessionId session, bool isOwn, Origin origin, Zxid zxid)
    {
        var ended = new RecordedEvent(SubjectKinds.Session, session.ToString(), $"The client at {origin.Address} closed the session.");
        if (isOwn)
        {
            _events.Record(EventPartition.Routine, ended);
            return;
        }

        _events.Record(EventPartition.Changes, ended with { Text = "Expired", Origin = origin, Zxids = [zxid.Value, 1] });
        _events.Record(EventPartition.Decisions, ended with { Text = $"User {origin.User} at {origin.Address} expired the session." });
    }

    private void Collect()
    {
        lock (_writers)
        {
            foreach (Writer writer in _writers.Values)
            {
                if (writer.First is { } first)
                {
                    _events.Record(
                        EventPartition.Routine,
                        writer.Zxids.Count == 1
                            ? first
                            : first with
                            {
                                Text = $"Made {writer.Zxids.Count} more changes, starting with",
                                Before = null,
                                After = null,
                                Zxids = writer.Zxids.Pairs,
                            }
                    );
                    (writer.First, writer.Zxids) = (null, new ZxidRuns());
                }
            }
        }
    }

    private sealed class Writer(Origin origin)
    {
        public Origin Origin => origin;

        public int Detailed { get; set; }

        // The writes that have no event yet, and the first of them.
        public ZxidRuns Zxids { get; set; } = new();

        public RecordedEvent? First { get; set; }
    }
}
