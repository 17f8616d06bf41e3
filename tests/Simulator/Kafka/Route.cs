namespace StreamCoord.Simulator.Kafka;

/// <summary>Whom a request is for. The client asks a silo which node that is.</summary>
internal abstract record Route
{
    public static Route AnyBroker { get; } = new Any();

    public static Route Group(string groupId) => new Coordinator(groupId, KeyType: 0);

    public static Route Transaction(string transactionalId) => new Coordinator(transactionalId, KeyType: 1);

    internal sealed record Any : Route;

    internal sealed record Broker(int Node) : Route;

    internal sealed record Leader(string Topic, int Partition) : Route;

    internal sealed record Coordinator(string Key, sbyte KeyType) : Route;
}
