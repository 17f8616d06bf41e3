using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Security;

/// <summary>Writes ACLs, credentials and quotas in Kafka's ZooKeeper format. Znode versions detect concurrent writes.</summary>
internal sealed class SecurityStore(
    ServiceTree tree,
    OwnedRoots roots,
    SecurityFollower follower,
    IEventLog? events = null,
    IDelegationTokens? tokens = null
) : ISecurityStore
{
    private const int AttemptsMax = 20;
    private static readonly StoreOutcome Contended = StoreOutcome.Refused(
        ErrorCode.UnknownServerError,
        "Too many concurrent changes to the same entry. Try again."
    );

    /// <inheritdoc/>
    public SecuritySnapshot Current => follower.State.Current;

    /// <inheritdoc/>
    public Task Loaded => follower.Loaded;

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoreOutcome>> CreateAclsAsync(IReadOnlyList<AclBinding> bindings) =>
        AddAclsAsync(bindings, binding => binding.Check());

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoreOutcome>> CopyAclsAsync(IReadOnlyList<AclBinding> bindings) =>
        AddAclsAsync(bindings, binding => binding.CheckCopy());

    private async Task<IReadOnlyList<StoreOutcome>> AddAclsAsync(IReadOnlyList<AclBinding> bindings, Func<AclBinding, string?> check)
    {
        var outcomes = new StoreOutcome[bindings.Count];
        foreach (
            IGrouping<AclPattern, int> same in Enumerable.Range(0, bindings.Count).Where(i => IsLegal(i)).GroupBy(i => bindings[i].Pattern)
        )
        {
            StoreOutcome outcome = await GuardAsync(() =>
                ChangeAclAsync(same.Key, rules => [.. rules.Union(same.Select(i => bindings[i].Rule))])
            );
            same.ToList().ForEach(i => outcomes[i] = outcome);
        }
        return outcomes;

        bool IsLegal(int i)
        {
            outcomes[i] = check(bindings[i]) is { } problem ? StoreOutcome.Refused(ErrorCode.InvalidRequest, problem) : StoreOutcome.Done;
            return outcomes[i] == StoreOutcome.Done;
        }
    }

    /// <inheritdoc/>
    public async Task<(StoreOutcome Outcome, IReadOnlyList<AclBinding> Deleted)> DeleteAclsAsync(AclFilter filter)
    {
        if (filter.Check() is { } problem)
        {
            return (StoreOutcome.Refused(ErrorCode.InvalidRequest, problem), []);
        }
        List<AclBinding> deleted = [];
        foreach (AclPattern pattern in Current.Acls.All.Where(filter.Matches).Select(binding => binding.Pattern).Distinct().ToArray())
        {
            List<AclRule> gone = [];
            StoreOutcome outcome = await GuardAsync(() => ChangeAclAsync(pattern, rules =>
                {
                    gone = [.. rules.Where(rule => filter.Matches(new AclBinding(pattern, rule)))];
                    return [.. rules.Except(gone)];
                }));
            if (outcome.Error != ErrorCode.None)
            {
                return (outcome, deleted);
            }
            deleted.AddRange(gone.Select(rule => new AclBinding(pattern, rule)));
        }
        return (StoreOutcome.Done, deleted);
    }

    /// <inheritdoc/>
    public async Task<StoreOutcome> AlterUserAsync(string user, IReadOnlyDictionary<SaslMechanism, ScramCredential?> changes)
    {
        bool isDeleted = false;
        StoreOutcome outcome = await GuardAsync(() => ChangeConfigAsync(new QuotaEntity(user, null), config =>
            {
                SaslMechanism[] missing =
                [
                    .. changes.Where(change => change.Value is null && !config.ContainsKey(change.Key.Name())).Select(change => change.Key),
                ];
                if (missing.Length > 0)
                {
                    return StoreOutcome.Refused(ErrorCode.ResourceNotFound, $"The user has no credential for {missing[0].Name()}.");
                }
                foreach ((SaslMechanism mechanism, ScramCredential? credential) in changes)
                {
                    Set(config, mechanism.Name(), credential?.Write());
                }
                isDeleted = changes.Count > 0 && EntityConfigs.Credentials(config) is null;
                return StoreOutcome.Done;
            }));
        if (
            outcome.Error == ErrorCode.None
            && isDeleted
            && tokens is not null
            && await tokens.RevokeAllAsync(user) is { Message: { } cause }
        )
        {
            return StoreOutcome.Refused(
                ErrorCode.UnknownServerError,
                $"User '{user}' is deleted, but may still have delegation tokens. Revoke them with 'streamcoord tokens revoke'. {cause}"
            );
        }
        return outcome;
    }

    /// <inheritdoc/>
    public async Task<StoreOutcome> AlterRoleAsync(string user, string role, bool isAssigned)
    {
        if (
            (user is "" or "*" ? "A role is assigned to one user. For all users, create ACLs for User:*." : Role.Check(role)) is { } problem
        )
        {
            return StoreOutcome.Refused(ErrorCode.InvalidRequest, problem);
        }
        return await GuardAsync(() => ChangeConfigAsync(new QuotaEntity(user, null), config =>
            {
                SortedSet<string> roles = new(EntityConfigs.RoleNames(config), StringComparer.Ordinal);
                bool isChanged = isAssigned ? roles.Add(role) : roles.Remove(role);
                Set(config, EntityConfigs.RolesKey, roles.Count == 0 ? null : string.Join(',', roles));
                return roles.Count > Role.CountMax
                        ? StoreOutcome.Refused(
                            ErrorCode.InvalidRequest,
                            $"User '{user}' already has {Role.CountMax} roles. Revoke one first."
                        )
                    : isAssigned || isChanged ? StoreOutcome.Done
                    : StoreOutcome.Refused(ErrorCode.ResourceNotFound, $"User '{user}' is not assigned the role '{role}'.");
            }));
    }

    /// <inheritdoc/>
    public Task<StoreOutcome> AlterQuotasAsync(QuotaEntity entity, IReadOnlyDictionary<QuotaKind, double?> changes)
    {
        return GuardAsync(() => ChangeConfigAsync(entity, config =>
            {
                foreach ((QuotaKind kind, double? limit) in changes)
                {
                    Set(config, kind.Name(), limit is { } number ? EntityConfigs.Write(number) : null);
                }
                return StoreOutcome.Done;
            }));
    }

    private static void Set(Dictionary<string, string> config, string name, string? value)
    {
        config.Remove(name);
        if (value is not null)
        {
            config[name] = value;
        }
    }

    private static async Task<StoreOutcome> GuardAsync(Func<Task<StoreOutcome>> write)
    {
        try
        {
            return await write();
        }
        catch (TreeRefusedException failure)
        {
            return StoreOutcome.Refused(ErrorCode.UnknownServerError, failure.Message);
        }
    }

    private async Task<StoreOutcome> ChangeAclAsync(AclPattern pattern, Func<IReadOnlyList<AclRule>, IReadOnlyList<AclRule>> change)
    {
        string path = SecurityPaths.Of(pattern);
        OwnedRoot root = SecurityPaths.RootOf(path)!;
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ZNodeReply found = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
            IReadOnlyList<AclRule>? before = found.IsOk ? AclNode.TryRead((found.Data ?? default).Span) : [];
            if (before is null)
            {
                return StoreOutcome.Refused(
                    ErrorCode.UnknownServerError,
                    $"The znode {path} contains an invalid ACL. A znode super user can delete it."
                );
            }
            IReadOnlyList<AclRule> after = change(before);
            if (after.Count == before.Count && !after.Except(before).Any())
            {
                return StoreOutcome.Done;
            }
            WriteOperation write =
                after.Count == 0 ? new DeleteOperation(path)
                : found.IsOk ? new SetDataOperation(path, AclNode.Write(after))
                : new CreateOperation(path, AclNode.Write(after), OwnedRoots.AclOf(root));
            if (await TryWriteAsync(root, path, ZNodeVersion.Of(found.Stat), write) is { } outcome)
            {
                if (outcome.Error == ErrorCode.None)
                {
                    events?.AclChanged(pattern, before, after);
                }
                return outcome;
            }
        }
        return Contended;
    }

    private async Task<StoreOutcome> ChangeConfigAsync(QuotaEntity entity, Func<Dictionary<string, string>, StoreOutcome> change)
    {
        if (
            new[] { entity.User, entity.ClientId, entity.Ip }.OfType<string>().FirstOrDefault(name => !SecurityPaths.CanBeEntity(name)) is
            { } impossible
        )
        {
            return StoreOutcome.Refused(ErrorCode.InvalidRequest, $"'{impossible}' is not a valid entity name.");
        }
        string path = SecurityPaths.Of(entity);
        OwnedRoot root = SecurityPaths.RootOf(path)!;
        await roots.EnsureAsync([root]);
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ZNodeReply found = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
            IReadOnlyDictionary<string, string>? stored = found.Data is { IsEmpty: false } data
                ? EntityConfigNode.TryRead(data.Span)
                : new Dictionary<string, string>();
            if (stored is null)
            {
                return StoreOutcome.Refused(
                    ErrorCode.UnknownServerError,
                    $"The znode {path} contains invalid data, which this change would erase. A znode super user can correct or delete it."
                );
            }
            Dictionary<string, string> before = new(stored);
            Dictionary<string, string> config = new(stored);
            StoreOutcome decided = change(config);
            if (decided.Error != ErrorCode.None)
            {
                return decided;
            }
            WriteOperation write = found.IsOk
                ? new SetDataOperation(path, EntityConfigNode.Write(config))
                : new CreateOperation(path, EntityConfigNode.Write(config), OwnedRoots.AclOf(root));
            if (await TryWriteAsync(root, path, ZNodeVersion.Of(found.Stat), write) is { } outcome)
            {
                if (outcome.Error == ErrorCode.None)
                {
                    events?.EntityChanged(entity, before, config);
                }
                return outcome;
            }
        }
        return Contended;
    }

    /// <summary>
    /// Returns the outcome once it is in effect on this silo, or null after a concurrent write or if a parent was missing.
    /// </summary>
    private async Task<StoreOutcome?> TryWriteAsync(OwnedRoot root, string path, ZNodeVersion version, WriteOperation write)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, version.Guard(path, write));
        if (reply.Error == ZNodeError.NoNode && write is CreateOperation)
        {
            await CreateParentAsync(root, path[..path.LastIndexOf('/')]);
        }
        if (reply.Error is ZNodeError.BadVersion or ZNodeError.NodeExists or ZNodeError.NoNode)
        {
            return null;
        }
        if (reply.Error == ZNodeError.BadArguments)
        {
            return StoreOutcome.Refused(
                ErrorCode.InvalidRequest,
                $"The entry exceeds the znode size limit or has an invalid name: {reply.Message}"
            );
        }
        if (!reply.IsOk)
        {
            throw new TreeRefusedException($"{path} could not be written: {reply.Error}: {reply.Message}");
        }
        await follower.ReadAsync(root, [path]);
        return StoreOutcome.Done;
    }

    private async Task CreateParentAsync(OwnedRoot root, string path)
    {
        byte[]? data = SecurityPaths.EntityOf(path) is null ? null : EntityConfigNode.Write(new Dictionary<string, string>());
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(path, data, OwnedRoots.AclOf(root)));
        if (reply.Error == ZNodeError.NoNode && path.Length > root.Path.Length)
        {
            await CreateParentAsync(root, path[..path.LastIndexOf('/')]);
        }
    }
}
