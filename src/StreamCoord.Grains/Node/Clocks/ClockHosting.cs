using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;

namespace StreamCoord.Grains.Clocks;

/// <summary>Registers a silo's clocks.</summary>
internal static partial class ClockHosting
{
    /// <summary>
    /// Registers <see cref="ServiceClock"/> as the service's <see cref="TimeProvider"/>. Orleans gets its steady clock, because Orleans
    /// timers and activation collection stall when UTC time moves backwards.
    /// </summary>
    /// <param name="services">The silo's services, before Orleans' are added.</param>
    /// <param name="system">The system time provider.</param>
    /// <param name="lastRun">Records when the silo last ran; null if the silo stores no data.</param>
    public static IServiceCollection AddClocks(this IServiceCollection services, TimeProvider system, LastRun? lastRun = null)
    {
        services.AddSingleton(provider =>
        {
            ILogger<ServiceClock> logger = provider.GetRequiredService<ILogger<ServiceClock>>();
            var clock = new ServiceClock(system, difference => LogSet(logger, difference)) { LastRan = lastRun?.Read() };
            if (clock.UnconfirmedGap is { } gap)
            {
                LogGap(logger, clock.GetUtcNow(), gap);
            }
            return clock;
        });
        if (lastRun is not null)
        {
            services.AddSingleton(lastRun);
            services.AddHostedService<LastRunNotes>();
        }
        services.AddSingleton<TimeProvider>(provider => provider.GetRequiredService<ServiceClock>());
        return services.AddKeyedSingleton(KeyedService.AnyKey, (provider, _) => provider.GetRequiredService<ServiceClock>().Steady);
    }

    [LoggerMessage(
        2921,
        LogLevel.Warning,
        "The system clock jumped by {Difference}. The jump causes no early expiry until the silo restarts. "
            + "If the clock is wrong, correct it before you restart the silo."
    )]
    private static partial void LogSet(ILogger logger, TimeSpan difference);

    [LoggerMessage(
        2922,
        LogLevel.Warning,
        "The system clock shows {Now:u}, which is {Gap} after this silo last ran. The gap causes no expiry until the clock is "
            + "confirmed. If the clock is wrong, correct it. Otherwise see 'streamcoord problems'."
    )]
    private static partial void LogGap(ILogger logger, DateTimeOffset now, TimeSpan gap);
}
