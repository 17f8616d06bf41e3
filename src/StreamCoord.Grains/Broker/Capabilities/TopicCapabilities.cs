using System.Collections.Concurrent;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Capabilities;

/// <summary>Lists the capabilities that topics and their partitions use.</summary>
internal sealed class TopicCapabilities : ICapabilityUser
{
    private readonly ConcurrentDictionary<string, Capability[]> _byTopic = new();
    private readonly CapabilitySet _own;
    private readonly TopicImages _topics;
    private readonly LeadershipCache _rows;
    private readonly BrokerSettingsInForce _settings;

    public TopicCapabilities(CapabilitySet own, TopicImages topics, LeadershipCache rows, BrokerSettingsInForce settings)
    {
        (_own, _topics, _rows, _settings) = (own, topics, rows, settings);
        topics.Refreshed += OnRefreshed;
    }

    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        await Task.WhenAll(_topics.Ready, _settings.Loaded);
        bool isDefault = _settings.CommitsOnMajority == true;
        bool isMajority = _rows.All.Any(row => row.InSync.LaggingMax > 0 || (isDefault && row.Replicas.Count >= 3));
        return _byTopic.Values.SelectMany(used => used).Concat(isMajority ? [Capability.MajorityCommit] : []);
    }

    private void OnRefreshed(string name, StoredTopic? topic)
    {
        if (topic is not null && _own.OfTopic(topic.Configs).Select(use => use.Capability).ToArray() is [_, ..] used)
        {
            _byTopic[name] = used;
        }
        else
        {
            _byTopic.TryRemove(name, out _);
        }
    }
}
