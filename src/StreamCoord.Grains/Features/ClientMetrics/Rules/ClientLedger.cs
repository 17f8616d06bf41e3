using StreamCoord.ClientMetrics;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>
/// The recent clients of one silo: when each may ask and push again, and what it has reported. An unknown client is admitted, because it
/// may come from another silo. Clients without metrics to push are not kept. Pure; not thread-safe.
/// </summary>
internal sealed class ClientLedger(int clientsMax)
{
    private const long KeptMsMin = 60_000;
    private const int KeptIntervals = 3;

    // The user is part of the key, so that nobody can silence another user's client with its id.
    private readonly Dictionary<(string User, Guid Id), LinkedListNode<Entry>> _entries = [];

    // The longest idle client is first.
    private readonly LinkedList<Entry> _byUse = [];

    /// <summary>Whether a client may ask for its subscription now.</summary>
    public bool AdmitRequest(ClientInstance client, PushOrder order, long nowMs)
    {
        if (Touch(client, order, nowMs) is not { } entry)
        {
            return true;
        }
        if (nowMs < entry.MayAskAtMs)
        {
            return false;
        }
        // Clients make their first push at a random time, to spread the load.
        (entry.MayAskAtMs, entry.MayPushAtMs) = (nowMs + order.IntervalMs / 2, nowMs);
        return true;
    }

    /// <summary>Returns why a push is refused whatever its payload is, or <see cref="ErrorCode.None"/>.</summary>
    public ErrorCode AdmitPush(ClientInstance client, PushOrder order, MetricsPush push, long nowMs)
    {
        Entry? entry = Touch(client, order, nowMs);
        if (client.Id == Guid.Empty || entry is { HasClosed: true })
        {
            return ErrorCode.InvalidRequest;
        }
        if (entry is null || push.SubscriptionId != order.SubscriptionId)
        {
            entry?.MayAskAtMs = nowMs;
            return ErrorCode.UnknownSubscriptionId;
        }
        if (nowMs < entry.MayPushAtMs && !push.IsLast)
        {
            return ErrorCode.ThrottlingQuotaExceeded;
        }
        // Half the interval, so that the push after a delayed one is not lost.
        entry.MayAskAtMs = entry.MayPushAtMs = nowMs + order.IntervalMs / 2;
        entry.HasClosed = push.IsLast;
        return ErrorCode.None;
    }

    /// <summary>Notes the latencies of an admitted push. The other kinds keep their earlier values.</summary>
    public void Report(ClientInstance client, IEnumerable<ClientLatency> latencies)
    {
        if (_entries.GetValueOrDefault((client.User, client.Id))?.Value is { } entry)
        {
            entry.Latencies = [.. latencies.Concat(entry.Latencies).DistinctBy(latency => latency.Kind)];
        }
    }

    public ClientReport[] List(NodeId self, long nowMs) =>
        [
            .. _byUse
                .Where(entry => nowMs < entry.KeptUntilMs)
                .Select(entry => new ClientReport(entry.Client, self, nowMs - entry.SeenAtMs, entry.HasClosed, entry.Latencies)),
        ];

    /// <summary>Forgets the clients that have missed several intervals.</summary>
    public void Trim(long nowMs)
    {
        foreach (Entry entry in _byUse.Where(entry => nowMs >= entry.KeptUntilMs).ToArray())
        {
            Remove(entry.Client);
        }
    }

    private Entry? Touch(ClientInstance client, PushOrder order, long nowMs)
    {
        Entry? entry = Remove(client);
        if (order.Metrics.Count == 0 || client.Id == Guid.Empty)
        {
            return null;
        }
        if (entry is null || entry.SubscriptionId != order.SubscriptionId)
        {
            entry = new Entry(client, order.SubscriptionId)
            {
                MayAskAtMs = nowMs,
                MayPushAtMs = nowMs,
                Latencies = entry?.Latencies ?? [],
            };
        }
        (entry.Client, entry.SeenAtMs) = (client, nowMs);
        entry.KeptUntilMs = nowMs + Math.Max(KeptMsMin, (long)KeptIntervals * order.IntervalMs);
        if (_entries.Count >= clientsMax)
        {
            Remove(_byUse.First!.Value.Client);
        }
        _entries[(client.User, client.Id)] = _byUse.AddLast(entry);
        return entry;
    }

    private Entry? Remove(ClientInstance client)
    {
        if (!_entries.Remove((client.User, client.Id), out LinkedListNode<Entry>? node))
        {
            return null;
        }
        _byUse.Remove(node);
        return node.Value;
    }

    private sealed class Entry(ClientInstance client, int subscriptionId)
    {
        public ClientInstance Client { get; set; } = client;

        public int SubscriptionId => subscriptionId;

        public long SeenAtMs { get; set; }

        public long KeptUntilMs { get; set; }

        public long MayAskAtMs { get; set; }

        public long MayPushAtMs { get; set; }

        public bool HasClosed { get; set; }

        public ClientLatency[] Latencies { get; set; } = [];
    }
}
