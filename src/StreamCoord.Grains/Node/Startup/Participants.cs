using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Startup;

/// <summary>Connects services to the stages of <see cref="StartupStage"/>.</summary>
internal static class Participants
{
    /// <summary>Registers a singleton that starts and stops with the silo, such as a background job.</summary>
    public static void AddParticipant<T>(this IServiceCollection services)
        where T : class, ILifecycleParticipant<ISiloLifecycle>
    {
        services.TryAddSingleton<T>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<T>());
    }

    /// <summary>Registers a participant that also reports problems.</summary>
    public static void AddReportingParticipant<T>(this IServiceCollection services)
        where T : class, ILifecycleParticipant<ISiloLifecycle>, IProblemSource
    {
        services.AddParticipant<T>();
        services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<T>());
    }

    /// <summary>Starts a service in the last stage. The silo does not wait for it, because it may need silos that start later.</summary>
    public static void StartInBackground(this ISiloLifecycle lifecycle, string name, Func<Task> start, Action? stop = null) =>
        lifecycle.Subscribe(
            name,
            StartupStage.Services,
            cancellationToken =>
            {
                _ = Task.Run(start, CancellationToken.None);
                return Task.CompletedTask;
            },
            _ =>
            {
                stop?.Invoke();
                return Task.CompletedTask;
            }
        );
}
