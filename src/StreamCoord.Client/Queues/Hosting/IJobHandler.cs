namespace StreamCoord.Client;

/// <summary>Does the jobs of a queue. Each job gets its own handler and its own scope of services.</summary>
public interface IJobHandler
{
    /// <summary>
    /// Does one job. Returning completes it, and an exception retries it with the exception's message as the reason. Neither happens if
    /// the handler has completed, retried or rejected the job itself.
    /// </summary>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">Cancelled if the job's lock is lost, or if the host's time for shutting down is over.</param>
    Task HandleAsync(QueueJob job, CancellationToken cancellationToken);
}

/// <summary>Does the jobs of a queue whose values are objects. A job that cannot be read is rejected with the reason.</summary>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IJobHandler<in TValue>
{
    /// <inheritdoc cref="IJobHandler.HandleAsync" path="/summary"/>
    /// <param name="value">The job's value.</param>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">Cancelled if the job's lock is lost, or if the host's time for shutting down is over.</param>
    Task HandleAsync(TValue value, QueueJob job, CancellationToken cancellationToken);
}
