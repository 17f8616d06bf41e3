using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>
/// Sends each push to the collector in a request of its own, so that one client's invalid metrics cost no other's. Drops what the collector
/// does not take, and reports that as a problem. One per silo; thread-safe.
/// </summary>
internal sealed partial class MetricsForwarder(
    ClientMeters meters,
    ClusterIdentity self,
    TimeProvider time,
    ILogger<MetricsForwarder> logger,
    IMetricsCollector? collector = null
) : IProblemSource
{
    private const long InFlightBytesMax = 32 * 1024 * 1024;

    // What a request counts as at least, which limits the connections to a collector that hangs.
    private const int RequestBytesMin = 128 * 1024;

    // Three default intervals. A failure that no later push has confirmed is then no longer listed.
    private const long ListedMs = 15 * TimeSpan.MillisecondsPerMinute;

    private static readonly ProblemKind Failing = new("collector-fails", SubjectKinds.Broker, "The metrics of Kafka clients are lost.")
    {
        HasNames = true,
    };

    private readonly RefusalLogThrottle _logged = new(time);

    // The bytes of the requests in flight. Interlocked.
    private long _inFlightBytes;

    // The latest request's failure; null if it has succeeded. Interlocked.
    private Failure? _failure;

    public bool HasCollector => collector is not null;

    public IEnumerable<ClusterProblem> Problems =>
        Volatile.Read(ref _failure) is { } failure && time.Read().SteadyMs - failure.AtMs < ListedMs
            ?
            [
                Failing.Of(
                    self.NodeId,
                    $"Broker {self.NodeId} cannot send client metrics to the collector at {collector!.Address}. {failure.Reason} "
                        + "Check the collector, and the endpoint and protocol in the settings OTEL_EXPORTER_OTLP_*."
                ),
            ]
            : [];

    /// <summary>Sends an export request. The task never fails, so the caller need not wait for it.</summary>
    public async Task ForwardAsync(ReadOnlyMemory<byte> request)
    {
        int chargedBytes = Math.Max(request.Length, RequestBytesMin);
        try
        {
            if (Interlocked.Add(ref _inFlightBytes, chargedBytes) - chargedBytes >= InFlightBytesMax)
            {
                Drop("It does not keep up.");
                return;
            }
            if (ExportResponse.FindRejection(await collector!.ExportAsync(request)) is { } rejection)
            {
                Drop(rejection);
                return;
            }
            meters.CountExport(isSent: true);
            Volatile.Write(ref _failure, null);
        }
        catch (IOException failure)
        {
            Drop(failure.Message);
        }
        finally
        {
            Interlocked.Add(ref _inFlightBytes, -chargedBytes);
        }
    }

    private void Drop(string reason)
    {
        meters.CountExport(isSent: false);
        if (Interlocked.Exchange(ref _failure, new Failure(reason, time.Read().SteadyMs)) is null && _logged.TryLog(out _))
        {
            LogFailed(logger, collector!.Address, reason);
        }
    }

    [LoggerMessage(
        2951,
        LogLevel.Warning,
        "Client metrics are dropped, because the collector at {Address} has not accepted them. {Reason}"
    )]
    private static partial void LogFailed(ILogger logger, string address, string reason);

    private sealed record Failure(string Reason, long AtMs);
}
