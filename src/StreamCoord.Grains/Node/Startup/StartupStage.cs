namespace StreamCoord.Grains.Startup;

/// <summary>
/// The stages of Orleans' silo lifecycle that a node uses, in the order of startup. Shutdown runs them in reverse. The participants of one
/// stage run concurrently.
/// </summary>
internal static class StartupStage
{
    /// <summary>The disk's free space is measured, and its reserve is held, before anything is written.</summary>
    public const int Disk = ServiceLifecycleStage.First;

    /// <summary>The node creates the internal topics in the leadership table, or adds itself to their replicas.</summary>
    public const int InternalTopics = Replicas - 1;

    /// <summary>The node loads the replicas that the leadership table assigns to it.</summary>
    public const int Replicas = ServiceLifecycleStage.RuntimeStorageServices;

    /// <summary>The node learns which other nodes are alive.</summary>
    public const int Membership = ServiceLifecycleStage.RuntimeGrainServices;

    /// <summary>The replicas begin to follow and to lead.</summary>
    public const int Replication = Membership + 1;

    /// <summary>Grains can be activated. At shutdown, they are deactivated.</summary>
    public const int Grains = ServiceLifecycleStage.BecomeActive;

    /// <summary>At shutdown, the node hands over its partitions and ends its coordinators' terms, while grains still run.</summary>
    public const int Leadership = ServiceLifecycleStage.Active;

    /// <summary>Metadata services and background jobs start. They call grains, so they start last and stop first.</summary>
    public const int Services = Leadership + 1;
}
