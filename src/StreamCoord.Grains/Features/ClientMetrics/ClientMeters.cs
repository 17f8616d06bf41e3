using System.Diagnostics.Metrics;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>The silo's own metrics about its clients' pushes. They appear with the first push. Thread-safe.</summary>
internal sealed class ClientMeters : IDisposable
{
    private readonly Meter _meter = new("StreamCoord.Clients");
    private readonly Counter<long> _pushes;
    private readonly Counter<long> _exports;

    public ClientMeters()
    {
        _pushes = _meter.CreateCounter<long>("streamcoord.clients.pushes", "{push}", "Pushes of client metrics, by Kafka's error.");
        _exports = _meter.CreateCounter<long>("streamcoord.clients.exports", "{push}", "Pushes for the collector, sent or dropped.");
    }

    public void CountPush(ErrorCode error) => _pushes.Add(1, new KeyValuePair<string, object?>("error", error.WireName()));

    public void CountExport(bool isSent) => _exports.Add(1, new KeyValuePair<string, object?>("outcome", isSent ? "sent" : "dropped"));

    public void Dispose() => _meter.Dispose();
}
