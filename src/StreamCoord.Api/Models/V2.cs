namespace StreamCoord.Api.Models;

/// <summary>A topic in the Confluent REST Proxy's v2.</summary>
public sealed record V2Topic(string Name, IReadOnlyDictionary<string, string> Configs, IReadOnlyList<V2Partition> Partitions);

/// <summary>A partition with its current or most recent leader.</summary>
public sealed record V2Partition(int Partition, int Leader, IReadOnlyList<V2Replica> Replicas);

/// <summary>A replica. One on a dead broker is in sync until the leader removes it.</summary>
public sealed record V2Replica(int Broker, bool Leader, bool InSync);
