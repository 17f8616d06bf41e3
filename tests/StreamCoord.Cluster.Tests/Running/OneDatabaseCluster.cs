namespace StreamCoord.Cluster.Tests.Running;

/// <summary>Tests that share a cluster over PostgreSQL. They run together, because changing the store starts a new cluster.</summary>
[CollectionDefinition(nameof(OneDatabaseCluster))]
public sealed class OneDatabaseCluster : ICollectionFixture<SharedCluster>;
