namespace StreamCoord.Cluster.Tests.Running;

/// <summary>Where a cluster keeps its membership and leadership tables.</summary>
internal enum StoreKind
{
    Quorum,
    PostgreSql,
}
