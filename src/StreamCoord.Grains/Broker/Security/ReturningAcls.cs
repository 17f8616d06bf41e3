using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>
/// Keeps records that get a new name as private as they were, although ACLs belong to names (ADR 0059). The ACLs that it adds give nobody
/// more than the original did, so the caller needs no permission for them. Thread-safe.
/// </summary>
internal sealed class ReturningAcls(ISecurityStore store, AuthorizationOptions options)
{
    /// <summary>Grants nothing, but a name that has any ACL is no longer open to all.</summary>
    private static readonly AclRule Closed = new(Principal.Anonymous.ToString(), AclRule.AnyHost, AclOperation.All, AclEffect.Deny);

    private static readonly AclOperation[] OnRecords = [AclOperation.Read, AclOperation.Write];

    /// <summary>Whether ACLs apply at all.</summary>
    public bool IsEnabled => options.Enabled;

    /// <summary>Returns ACLs in which a topic has these rules, and nothing else has any.</summary>
    public static AclSet SetOf(string topic, IEnumerable<AclRule> rules) => new([new(PatternOf(topic), [.. rules])]);

    /// <summary>Returns the rules that apply to a topic's name now.</summary>
    public AclRule[] RulesOf(string topic) =>
        [.. store.Current.Acls.For(AclResourceType.Topic, topic).SelectMany(rules => rules).Distinct()];

    /// <summary>Returns the ACLs that a name needs before a topic returns under it.</summary>
    /// <param name="formerName">The topic's name when it was deleted or backed up.</param>
    /// <param name="former">Its rules at that time. If they are not known, the present rules of that name count.</param>
    /// <param name="name">Its new name, which may be the same.</param>
    /// <exception cref="OperationRefusedException">An ACL of the new name would give a principal access.</exception>
    public AclBinding[] Plan(string formerName, IReadOnlyList<AclRule>? former, string name)
    {
        (AclRule[] present, AclRule[] target) = (RulesOf(formerName), RulesOf(name));
        former = former is null || IsOpen(former) ? present : former;
        if (!options.Enabled || IsOpen(former))
        {
            return [];
        }
        RefuseGains(formerName, former, name, target);
        IEnumerable<AclRule> needed = former.Union(present).Where(rule => rule.Permission == AclEffect.Deny);
        if (IsOpen(target))
        {
            // A permission that was revoked since does not return.
            needed = needed.Union(present is [] ? former : former.Intersect(present)).DefaultIfEmpty(Closed);
        }
        return [.. needed.Except(target).Select(rule => new AclBinding(PatternOf(name), rule))];
    }

    /// <summary>Stores planned ACLs. Durable on completion.</summary>
    public async Task CreateAsync(AclBinding[] acls)
    {
        foreach (StoreOutcome outcome in await store.CopyAclsAsync(acls))
        {
            OperationRefusedException.ThrowIfFailed(outcome.Error, outcome.Message);
        }
    }

    /// <summary>
    /// Gives a topic that receives copies of records, such as dead letters, the ACLs of their sources. ACLs that it has are an operator's
    /// choice, and stay. It then only gets the sources' denials.
    /// </summary>
    /// <param name="name">The topic with the copies.</param>
    /// <param name="sources">The topics that they come from.</param>
    /// <param name="isNamedAfterGroup">
    /// False if a user has chosen the name. The topic may then be that of others, so it gets permissions only if it is open to all.
    /// </param>
    /// <param name="isWrittenByReaders">Whether the sources' readers make the copies, with their own rights.</param>
    public async Task CloseCopyAsync(string name, IEnumerable<string> sources, bool isNamedAfterGroup, bool isWrittenByReaders = false)
    {
        if (!options.Enabled)
        {
            return;
        }
        await store.Loaded;
        (AclSet acls, string[] all) = (store.Current.Acls, [.. sources]);
        bool isOpen = IsOpen(RulesOf(name));
        AclRule[] rules =
            (isOpen || isNamedAfterGroup) && CopyRules.Plan(acls, options, name, all, isWrittenByReaders) is { } closing
                ? [.. isOpen ? closing.DefaultIfEmpty(Closed) : closing]
                : CopyRules.PlanDenials(acls, name, all);
        if (rules.Length > 0)
        {
            await CreateAsync([.. rules.Select(rule => new AclBinding(PatternOf(name), rule))]);
        }
    }

    private static AclPattern PatternOf(string topic) => new(AclResourceType.Topic, topic, AclPatternType.Literal);

    private bool IsOpen(IReadOnlyList<AclRule> rules) => rules.Count == 0 && options.AllowIfNoAcl;

    private void RefuseGains(string formerName, IEnumerable<AclRule> former, string name, AclRule[] target)
    {
        // A rule for all topics is meant for this one too, and no other name would escape it.
        AclRule[] known = [.. former.Union(RulesOf(AclPattern.Wildcard))];
        AclSet before = SetOf(name, known);
        IEnumerable<string> gains =
            from rule in target.Except(known)
            from operation in OnRecords
            where rule.Permission == AclEffect.Allow && (rule.Operation == operation || rule.Operation == AclOperation.All)
            let requester = store.Current.Acls.RequesterOf(rule.Principal, rule.Host)
            where !Authorizer.Allows(before, options, requester, operation, AclResourceType.Topic, name)
            select $"{rule.Principal} the permission {operation}";
        if (gains.FirstOrDefault() is { } gain)
        {
            throw new OperationRefusedException(
                ErrorCode.PolicyViolation,
                $"An ACL for the name '{name}' gives {gain}, which it did not have on the topic '{formerName}'. "
                    + "Remove that ACL until the records are there. An undo or a restore can also take another name with --as."
            );
        }
    }
}
