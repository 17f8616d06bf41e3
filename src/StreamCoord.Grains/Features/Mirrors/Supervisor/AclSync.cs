using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Lets the source's ACLs follow. Each is created once, and deleted only if the mirror created it, so changes made here stay. Requires the
/// mirror's turn.
/// </summary>
internal sealed class AclSync(MirrorStore store, ISecurityStore security)
{
    // Their hashes must fit into the mirror's znode.
    private const int AclsMax = 30_000;

    public async Task CopyAsync(IEnumerable<AclBinding> source, TopicSelection selection)
    {
        await security.Loaded;
        Dictionary<long, AclBinding> theirs = source.Distinct().ToDictionary(CopiedAcls.Hash);
        if (theirs.Count > AclsMax)
        {
            throw new MirrorException(ErrorCode.PolicyViolation, $"The source has more than {AclsMax} ACLs, which a mirror cannot track.");
        }
        Dictionary<long, AclBinding> ours = security.Current.Acls.All.Distinct().ToDictionary(CopiedAcls.Hash);
        long[] removed = [.. store.Mirror.CopiedAcls.Except(theirs.Keys)];
        long[] added =
        [
            .. theirs
                .Keys.Except(store.Mirror.CopiedAcls)
                .Except(ours.Keys)
                .Where(hash => CopiedAcls.IsCopied(theirs[hash], selection, store.Topics.Keys)),
        ];
        if (removed.Length + added.Length == 0)
        {
            return;
        }
        IReadOnlyList<StoreOutcome> outcomes = await security.CreateAclsAsync([.. added.Select(hash => theirs[hash])]);
        HashSet<long> copied = [.. store.Mirror.CopiedAcls, .. added.Where((_, index) => outcomes[index].Error == ErrorCode.None)];
        try
        {
            foreach (long hash in removed)
            {
                await (ours.GetValueOrDefault(hash) is { } acl && !IsInUse(acl) ? DeleteAsync(acl) : Task.CompletedTask);
                copied.Remove(hash);
            }
        }
        finally
        {
            await store.SaveAsync(store.Mirror with { CopiedAcls = [.. copied] });
        }
        outcomes.ToList().ForEach(outcome => MirrorException.ThrowIfFailed(outcome.Error, outcome.Message));
    }

    // Cleaning up the source must not lock out the clients that have moved.
    private bool IsInUse(AclBinding acl) =>
        acl.Pattern.ResourceType switch
        {
            AclResourceType.Topic => store.Topics.Values.Any(topic =>
                topic.Step >= MirrorStep.Finishing && acl.Pattern.AppliesTo(topic.Name)
            ),
            AclResourceType.Group => store.Mirror.MovedGroups.Any(acl.Pattern.AppliesTo),
            _ => false,
        };

    private async Task DeleteAsync(AclBinding acl)
    {
        (AclPattern pattern, AclRule rule) = acl;
        (StoreOutcome outcome, _) = await security.DeleteAclsAsync(
            new(pattern.ResourceType, pattern.Name, pattern.PatternType, rule.Principal, rule.Host, rule.Operation, rule.Permission)
        );
        MirrorException.ThrowIfFailed(outcome.Error, outcome.Message);
    }
}
