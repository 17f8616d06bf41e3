using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Notifies topic grains when their config znodes change. One per silo.</summary>
internal sealed class ConfigFollower : IDisposable
{
    private readonly IGrainFactory _grains;
    private readonly ServiceTree _tree;
    private readonly ZNodeFollower _topics;

    public ConfigFollower(TreeFollowing parts, IGrainFactory grains, ILogger<ConfigFollower> logger)
    {
        (_grains, _tree) = (grains, parts.Tree);
        _topics = new ZNodeFollower(parts, logger, NameOf, FollowAllAsync, FollowAsync);
    }

    /// <inheritdoc/>
    public void Dispose() => _topics.Dispose();

    private static string? NameOf(WatchEvent change) =>
        change.Type == WatchEventType.DataChanged
        && TopicPaths.ChildOf(TopicPaths.Configs, change.Path) is { } topic
        && TopicRules.CheckName(topic) is null
            ? topic
            : null;

    private async Task FollowAllAsync()
    {
        foreach (string topic in await _tree.ListAsync(TopicPaths.Configs))
        {
            _topics.Add(topic);
        }
    }

    private async Task FollowAsync(string topic)
    {
        ZNodeReply config = await _tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(TopicPaths.Config(topic)));
        if (config.IsOk)
        {
            TopicReply reply = await _grains.GetGrain<ITopicKeeperGrain>(topic).FollowConfig(config.Stat!.Value.Mzxid);
            KeeperReplies.Require(reply);
        }
    }
}
