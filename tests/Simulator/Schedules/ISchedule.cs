namespace StreamCoord.Simulator.Schedules;

/// <summary>One seed's story.</summary>
internal interface ISchedule
{
    Cluster Cluster { get; }

    bool IsOver { get; }

    /// <summary>How often each thing happened that the checks depend on.</summary>
    IEnumerable<(string Name, int Count)> Activity { get; }

    Task RunAsync();
}
