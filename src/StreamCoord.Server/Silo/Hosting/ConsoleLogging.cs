using Microsoft.Extensions.Logging.Console;
using StreamCoord.Grains.Logging;

namespace StreamCoord.Silo.Hosting;

/// <summary>Configures the silo's console logging.</summary>
internal static class ConsoleLogging
{
    /// <summary>
    /// Logs one line per event to standard output, from Information for StreamCoord and from Warning for libraries. The <c>Logging</c>
    /// section overrides levels and format, as in any ASP.NET application.
    /// </summary>
    /// <param name="logging">The logging builder.</param>
    /// <param name="configuration">The silo's configuration.</param>
    /// <param name="levels">The levels that are changed at run time.</param>
    /// <param name="isStopping">
    /// Whether the silo is shutting down. Suppresses expected noise: in-flight calls fail, which Orleans logs as errors with stack traces,
    /// and the sequencer's term ends. Null for a logger that is not used during shutdown.
    /// </param>
    public static void AddSiloConsole(
        this ILoggingBuilder logging,
        IConfiguration configuration,
        LevelOverrides levels,
        Func<bool>? isStopping = null
    )
    {
        logging.AddSiloFilters(configuration, levels, isStopping);
        logging.AddSimpleConsole(options =>
        {
            options.SingleLine = true;
            options.UseUtcTimestamp = true;
            options.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z' ";
            options.ColorBehavior = LoggerColorBehavior.Disabled;
        });
    }

    /// <summary>Sets the default log levels, then those of the configuration.</summary>
    public static void AddSiloFilters(
        this ILoggingBuilder logging,
        IConfiguration configuration,
        LevelOverrides levels,
        Func<bool>? isStopping = null
    )
    {
        FaultLogging.Register(logging.Services, levels);
        logging.AddFilter(null, LogLevel.Warning);
        logging.AddFilter("StreamCoord", LogLevel.Information);
        // Suppress two startup warnings. Silo warns that server GC is off, which is intentional. Watchdog sometimes reports a stall since
        // boot, because it checks before its first round.
        logging.AddFilter("Orleans.Runtime.Silo", LogLevel.Error);
        logging.AddFilter("Orleans.Runtime.Watchdog", LogLevel.Error);
        // Orleans logs this service's place in its hash ring, which the service does not use.
        logging.AddFilter("StreamCoord.Grains.Replicas.ReplicaService", LogLevel.Warning);
        // While a silo is down, Polly logs each Orleans retry twice with a stack trace. Orleans already logs the outcome.
        logging.AddFilter("Polly", LogLevel.None);
        if (isStopping is not null)
        {
            logging.AddFilter("Orleans", level => level >= (isStopping() ? LogLevel.Critical : LogLevel.Warning));
            // Warnings announce retries, which do not happen during shutdown. Keep those from StreamCoord.Log: they report disk problems.
            logging.AddFilter("StreamCoord", level => level >= LogLevel.Information && !(level is LogLevel.Warning && isStopping()));
            logging.AddFilter("StreamCoord.Log", LogLevel.Information);
            foreach (string category in new[] { "StreamCoord.Grains.ZNodes", "StreamCoord.Grains.Topics", "StreamCoord.Grains.Brokers" })
            {
                logging.AddFilter(category, level =>
                    isStopping() ? level is LogLevel.Information or LogLevel.Critical : level >= LogLevel.Information
                );
            }
        }
        logging.AddConfiguration(configuration.GetSection("Logging"));
    }
}
