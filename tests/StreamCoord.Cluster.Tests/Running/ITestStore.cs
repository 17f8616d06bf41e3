namespace StreamCoord.Cluster.Tests.Running;

/// <summary>The tests' access to a cluster's store.</summary>
internal interface ITestStore : IAsyncDisposable
{
    /// <summary>The options that make a silo use this store.</summary>
    string[] OptionsOf(int node);

    /// <summary>Reads the leadership table, with every change that completed before the call.</summary>
    Task<IReadOnlyList<PartitionRow>> ReadRowsAsync();

    /// <summary>Reads the leadership table without sending anything to the silos. The rows may be out of date.</summary>
    Task<IReadOnlyList<PartitionRow>> PeekRowsAsync();
}
