using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Teams;

/// <summary>
/// Refuses a retention above the limit of a topic's team, for super users too. It never shortens one. A mirror's topic follows its source.
/// Stateless.
/// </summary>
internal sealed class TeamTopicRule(TeamReader reader, BrokerSettingsInForce settings) : ITopicRule
{
    public async ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        change is TopicChange.Configure { IsByMirror: false } configure
        && await CheckAsync(configure.Name, configure.Topic?.Configs, configure.Wanted) is { } problem
            ? TopicReply.Refused(ErrorCode.PolicyViolation, problem)
            : null;

    public async ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        stored.Written.Configs is { } wanted
        && wanted != stored.Configs
        && await CheckAsync(await reader.ReadAsync(), name, stored.Configs, wanted) is { } problem
            ? stored.IgnoreWritten(problem)
            : stored;

    // This silo's tree may lack a higher limit, so a refusal is made on the latest one.
    private async Task<string?> CheckAsync(
        string name,
        IReadOnlyDictionary<string, string>? present,
        IReadOnlyDictionary<string, string> wanted
    ) =>
        await CheckAsync(await reader.ReadAsync(), name, present, wanted) is null
            ? null
            : await CheckAsync(await reader.ReadLatestAsync(), name, present, wanted);

    private async Task<string?> CheckAsync(
        StoredTeams stored,
        string name,
        IReadOnlyDictionary<string, string>? present,
        IReadOnlyDictionary<string, string> wanted
    )
    {
        if (stored.Teams?.OfTopic(name) is not { MaxRetentionMs: not null } team)
        {
            return stored.Teams is null ? TeamReader.Unreadable : null;
        }
        await settings.Loaded;
        return team.CheckRetention(name, present is null ? null : settings.Current.Complete(present), settings.Current.Complete(wanted));
    }
}
