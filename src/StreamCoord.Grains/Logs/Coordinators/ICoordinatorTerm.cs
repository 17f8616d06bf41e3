namespace StreamCoord.Grains.Coordinators;

/// <summary>A coordinator's state for one partition and leader epoch: an in-memory view of the durable log, and its writer.</summary>
internal interface ICoordinatorTerm : IDisposable
{
    /// <summary>True once the term accepts no more writes. The view may then be stale.</summary>
    bool HasEnded { get; }
}
