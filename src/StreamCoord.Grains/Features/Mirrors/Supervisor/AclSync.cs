using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Lets the source's ACLs follow: creates those that are missing here, and deletes its own once the source lacks them. Requires the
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
        HashSet<long> copied = [.. store.Mirror.CopiedAcls];
        (long[] missing, long[] obsolete) = CopiedAcls.Compare(
            theirs,
            ours,
            copied,
            acl => CopiedAcls.IsCopied(acl, selection, store.Topics.Keys),
            IsInUse
        );
        // Saved first, because after a crash, an ACL that is not listed would never be deleted.
        await SaveAsync([.. copied.Intersect(theirs.Keys), .. obsolete, .. missing]);
        IReadOnlyList<StoreOutcome> outcomes = missing is [] ? [] : await security.CopyAclsAsync([.. missing.Select(hash => theirs[hash])]);
        foreach (long hash in obsolete)
        {
            await DeleteAsync(ours[hash]);
        }
        await SaveAsync([.. store.Mirror.CopiedAcls.Except(obsolete)]);
        outcomes.ToList().ForEach(outcome => MirrorException.ThrowIfFailed(outcome.Error, outcome.Message));
    }

    private Task SaveAsync(HashSet<long> copied) =>
        copied.SetEquals(store.Mirror.CopiedAcls) ? Task.CompletedTask : store.SaveAsync(store.Mirror with { CopiedAcls = [.. copied] });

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
