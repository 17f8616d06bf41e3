using System.Diagnostics.Metrics;

namespace StreamCoord.Log.Tiering;

/// <summary>Counts a silo's requests to the tier or for its backups' objects, by operation. Thread-safe.</summary>
internal sealed class TierMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Counter<long> _requests;
    private readonly Counter<long> _failures;
    private readonly Counter<long> _transferred;

    public TierMetrics(bool isForBackups)
    {
        const string Failures = "Those that failed or found damage.";
        const string Transferred = "The bytes of those that succeeded.";
        if (isForBackups)
        {
            _meter = new("StreamCoord.Backups");
            _requests = _meter.CreateCounter<long>("streamcoord.backup.requests", "{request}", "Uploads, downloads and deletions.");
            _failures = _meter.CreateCounter<long>("streamcoord.backup.failures", "{request}", Failures);
            _transferred = _meter.CreateCounter<long>("streamcoord.backup.transferred", "By", Transferred);
            return;
        }
        _meter = new("StreamCoord.Tier");
        _requests = _meter.CreateCounter<long>("streamcoord.tier.requests", "{request}", "Uploads, downloads and deletions.");
        _failures = _meter.CreateCounter<long>("streamcoord.tier.failures", "{request}", Failures);
        _transferred = _meter.CreateCounter<long>("streamcoord.tier.transferred", "By", Transferred);
    }

    public void Count(string operation, int sizeBytes, bool hasFailed)
    {
        var label = new KeyValuePair<string, object?>("operation", operation);
        _requests.Add(1, label);
        _failures.Add(hasFailed ? 1 : 0, label);
        _transferred.Add(hasFailed ? 0 : sizeBytes, label);
    }

    public void Dispose() => _meter.Dispose();
}
