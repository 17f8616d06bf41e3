using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client.Handling;
using StreamCoord.Client.Queues;
using StreamCoord.Client.Serialization;
using StreamCoord.Processing;

namespace StreamCoord.Client;

/// <summary>Adds workers of queues to a host.</summary>
public static class QueueHosting
{
    /// <summary>
    /// Runs a handler for each job of a queue, from the host's start to its shutdown, which waits for the running jobs. Requires
    /// <c>AddStreamCoordClient</c>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="group">The name of the queue.</param>
    /// <param name="topic">The topic with its jobs.</param>
    /// <param name="configure">Sets the options.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">The options are invalid.</exception>
    public static IServiceCollection AddQueueWorker<THandler>(
        this IServiceCollection services,
        string group,
        string topic,
        Action<QueueWorkerOptions>? configure = null
    )
        where THandler : class, IJobHandler =>
        Add<THandler>(services, (group, topic), configure, (_, _) => (handler, job, stop) => ((THandler)handler).HandleAsync(job, stop));

    /// <inheritdoc cref="AddQueueWorker{THandler}"/>
    public static IServiceCollection AddQueueWorker<TValue, THandler>(
        this IServiceCollection services,
        string group,
        string topic,
        Action<QueueWorkerOptions>? configure = null
    )
        where TValue : notnull
        where THandler : class, IJobHandler<TValue> => Add<THandler>(services, (group, topic), configure, (runs, provider) =>
        {
            ISerde<TValue> serde = SerdeChoice.ForHandler<TValue>(provider);
            return async (handler, job, stop) =>
            {
                TValue value = await runs.ReadValueAsync(serde, job.Record, stop).ConfigureAwait(false);
                await ((THandler)handler).HandleAsync(value, job, stop).ConfigureAwait(false);
            };
        });

    private static IServiceCollection Add<THandler>(
        IServiceCollection services,
        (string Group, string Topic) source,
        Action<QueueWorkerOptions>? configure,
        Func<HandlerRuns, IServiceProvider, Func<object, QueueJob, CancellationToken, Task>> createCall
    )
        where THandler : class
    {
        var options = new QueueWorkerOptions();
        configure?.Invoke(options);
        StreamCoordClient.Require(options.Check(), typeof(QueueWorkerOptions));
        return HandlerService.Add<THandler>(services, nameof(AddQueueWorker), source, (runs, provider) =>
        {
            Func<object, QueueJob, CancellationToken, Task> call = createCall(runs, provider);
            return shutdown => new HostedWorker(runs, options, call, shutdown).RunAsync();
        });
    }
}
