using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Jobs;

/// <summary>When the rounds of a <see cref="BackgroundJob"/> run. Immutable.</summary>
/// <param name="IntervalMs">The time from the start of one round to the start of the next; 0 turns the job off.</param>
internal sealed record JobSchedule(int IntervalMs)
{
    /// <summary>The <see cref="StartupStage"/> in which the job starts and stops.</summary>
    public int Stage { get; init; } = StartupStage.Services;

    /// <summary>Whether the first round runs at once, instead of after one interval.</summary>
    public bool RunsAtStartup { get; init; } = true;

    /// <summary>If set, each failed round in a row doubles the pause, up to this limit.</summary>
    public int BackoffMsMax { get; init; }

    /// <summary>
    /// Whether shutdown waits for a cancelled round, so that it can clean up. By default it does not, because a round's calls to other
    /// silos may never complete.
    /// </summary>
    public bool DelaysShutdown { get; init; }
}
