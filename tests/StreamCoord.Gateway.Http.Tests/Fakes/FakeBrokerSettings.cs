using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>In-memory per-broker and cluster-wide configurations.</summary>
internal sealed class FakeBrokerSettings : IBrokerSettings
{
    private Dictionary<string, string> _own = [];
    private Dictionary<string, string> _shared = [];

    public BrokerSettings Current => new(_own, _shared, new Dictionary<string, string>());

    public IReadOnlyList<BrokerConfig> OfLogs => [];

    public Task<ConfigReply> AlterAsync(NodeId? broker, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        if (BrokerConfigTable.TryChange(broker is null ? _shared : _own, changes, out Dictionary<string, string> changed) is { } refusal)
        {
            return Task.FromResult(refusal);
        }
        if (!validateOnly)
        {
            (_own, _shared) = broker is null ? (_own, changed) : (changed, _shared);
        }
        return Task.FromResult(new ConfigReply(ErrorCode.None, null));
    }
}
