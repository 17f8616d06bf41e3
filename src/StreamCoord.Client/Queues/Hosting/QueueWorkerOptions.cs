namespace StreamCoord.Client;

/// <summary>How a hosted worker runs.</summary>
public sealed class QueueWorkerOptions
{
    /// <summary>How many jobs run at once, from 1 to 10,000. Default 1.</summary>
    public int Concurrency { get; set; } = 1;

    /// <inheritdoc cref="JobOptions.RenewFor"/>
    public TimeSpan RenewFor { get; set; } = new JobOptions().RenewFor;

    /// <summary>How the queue is created if its share group does not exist; null to leave that to someone else.</summary>
    public QueueOptions? Create { get; set; } = new();

    internal string? Check() => Concurrency is < 1 or > 10_000 ? "Concurrency must be from 1 to 10,000." : null;
}
