namespace StreamCoord.Silo.Options;

/// <summary>Where a cluster's membership and leadership move at startup.</summary>
internal enum ClusterMove
{
    None,
    Quorum,
    PostgreSql,
}
