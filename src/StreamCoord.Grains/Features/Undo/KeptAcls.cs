using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;

namespace StreamCoord.Grains.Undo;

/// <summary>Saves the rules that apply to a topic when it is deleted. Thread-safe.</summary>
internal sealed class KeptAcls(DeletedTopicStore deleted, ReturningAcls acls, ISecurityStore security, AuthorizationOptions options)
    : INamedTopicState,
        IFormerAcls
{
    private const string Kind = "acls";
    private const int RulesPerZNode = 100;

    public async Task SaveAsync(DeletedTopic topic)
    {
        if (!options.Enabled)
        {
            return;
        }
        await security.Loaded;
        AclRule[] rules = acls.RulesOf(topic.Name);
        // A deletion is retried for as long as a coordinator is down.
        if (await ReadAsync(topic) is not { } saved || rules.Except(saved).Any())
        {
            foreach (AclRule[] some in rules.Chunk(RulesPerZNode).DefaultIfEmpty([]))
            {
                await deleted.AttachAsync(topic, Kind, AclNode.Write(some));
            }
        }
    }

    // The undo creates the ACLs before it begins.
    public Task RestoreAsync(DeletedTopic topic) => Task.CompletedTask;

    /// <summary>Returns the saved rules. Null if the topic was deleted without authorization, or by an earlier version.</summary>
    public async Task<AclRule[]?> ReadAsync(DeletedTopic topic) =>
        await deleted.ReadAttachedAsync(topic, Kind).ToArrayAsync() is [_, ..] parts
            ? [.. parts.SelectMany(json => AclNode.TryRead(json.Span) ?? AclNode.Unreadable).Distinct()]
            : null;

    public async Task<AclSet?> FindAsync(string changeId) =>
        await deleted.FindLatestAsync(changeId[1..]) is { } topic && await ReadAsync(topic) is { } rules
            ? ReturningAcls.SetOf(topic.Name, rules)
            : null;
}
