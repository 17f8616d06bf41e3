namespace StreamCoord.Brokers;

/// <summary>When the cluster moves replicas by itself.</summary>
internal enum BalanceMode
{
    /// <summary>Never.</summary>
    Off,

    /// <summary>When a silo is lost or drained, and once after a silo joins.</summary>
    OnJoin,

    /// <summary>Whenever a goal is not met.</summary>
    Continuous,
}

/// <summary>
/// Shows and controls healing and balancing. Thread-safe. Changes are idempotent and durable, and take effect within seconds. Calls throw
/// <see cref="IOException"/> while the znode tree or the controller is unavailable.
/// </summary>
internal interface IBalancer
{
    /// <summary>Returns the settings and the progress.</summary>
    Task<BalanceStatus> DescribeAsync();

    /// <summary>Returns what continuous balancing would move now, whatever the mode. Moves nothing.</summary>
    Task<BalancePlan> PlanAsync();

    /// <summary>Sets the mode, the throttle (0 for none), or both. Null keeps a setting.</summary>
    Task ConfigureAsync(BalanceMode? mode, long? bytesPerSecond);

    /// <summary>Starts no further moves. Running ones finish, unless they are cancelled.</summary>
    Task PauseAsync(bool cancelsMoves);

    /// <summary>Ends a pause.</summary>
    Task ResumeAsync();

    /// <summary>Keeps a broker's replicas where they are, or returns a broker in maintenance or a drained one to service.</summary>
    /// <returns>False if there is no such broker.</returns>
    Task<bool> SetMaintenanceAsync(NodeId broker, bool isInMaintenance);

    /// <summary>Lets the balancer move a topic's explicitly assigned partitions. Returns false if there is no such topic.</summary>
    Task<bool> ReleaseAsync(string topic);
}

/// <summary>The balancer's settings and progress.</summary>
/// <param name="Mode">The mode in force.</param>
/// <param name="IsPaused">Whether an operator has paused it.</param>
/// <param name="BytesPerSecond">The throttle in force; 0 for none.</param>
/// <param name="Maintenance">The brokers in maintenance.</param>
/// <param name="Drained">The brokers that get no replicas, because they were drained.</param>
/// <param name="Work">The running moves. The totals include the moves that have not started.</param>
/// <param name="SecondsLeft">An estimate from the rate so far; null if there is none.</param>
internal sealed record BalanceStatus(
    BalanceMode Mode,
    bool IsPaused,
    long BytesPerSecond,
    IReadOnlyList<int> Maintenance,
    IReadOnlyList<int> Drained,
    BalancePlan Work,
    long? SecondsLeft
);

/// <summary>Work for the balancer.</summary>
/// <param name="Moves">The first moves.</param>
/// <param name="MovesLeft">The number of all moves.</param>
/// <param name="BytesLeft">What they have to copy.</param>
/// <param name="Waiting">Why some or all moves are not planned yet, or null.</param>
/// <param name="Unmet">A sentence for each goal that cannot be met.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.BalancePlan")]
internal sealed record BalancePlan(
    [property: Id(0)] BalanceMove[] Moves,
    [property: Id(1)] int MovesLeft,
    [property: Id(2)] long BytesLeft,
    [property: Id(3)] string? Waiting,
    [property: Id(4)] string[] Unmet
);

/// <summary>A change of a partition's replicas, or of their order.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The brokers before, preferred leader first.</param>
/// <param name="To">The brokers afterwards.</param>
/// <param name="Reason">Why, in words.</param>
/// <param name="BytesLeft">What it still has to copy.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.BalanceMove")]
internal sealed record BalanceMove(
    [property: Id(0)] string Topic,
    [property: Id(1)] int Partition,
    [property: Id(2)] int[] From,
    [property: Id(3)] int[] To,
    [property: Id(4)] string Reason,
    [property: Id(5)] long BytesLeft
);
