using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Queues;

namespace StreamCoord.Client;

/// <summary>Adds workers of queues to a host.</summary>
public static class QueueHosting
{
    /// <summary>
    /// Runs a handler for each job of a queue, from the host's start to its shutdown, which waits for the running jobs. Requires
    /// <see cref="ClientHosting.AddStreamCoordClient"/>.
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
        where THandler : class, IJobHandler
    {
        var options = new QueueWorkerOptions();
        configure?.Invoke(options);
        StreamCoordClient.Require(options.Check(), typeof(QueueWorkerOptions));
        services.TryAddScoped<THandler>();
        // Not AddHostedService, which would drop a second worker with the same handler.
        return services.AddSingleton<IHostedService>(provider => new HostedWorker<THandler>(group, topic, options, provider));
    }
}
