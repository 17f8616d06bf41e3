namespace StreamCoord.Security;

/// <summary>
/// The cluster's ACLs, credentials and quotas. Reads use an in-memory cache that tracks writes from all silos. One per silo; thread-safe.
/// </summary>
/// <remarks>A successful write is durable and in effect on this silo. Other silos apply it shortly after.</remarks>
public interface ISecurityStore
{
    /// <summary>
    /// The current snapshot. It is <see cref="SecuritySnapshot.Empty"/> until <see cref="Loaded"/> completes; do not use it before then.
    /// </summary>
    SecuritySnapshot Current { get; }

    /// <summary>Completes when all stored data has been loaded.</summary>
    Task Loaded { get; }

    /// <summary>Adds rules. Adding an existing rule has no effect.</summary>
    /// <returns>One outcome per binding, in the same order.</returns>
    Task<IReadOnlyList<StoreOutcome>> CreateAclsAsync(IReadOnlyList<AclBinding> bindings);

    /// <summary>Like <see cref="CreateAclsAsync"/>, but accepts what <see cref="AclBinding.CheckCopy"/> does.</summary>
    Task<IReadOnlyList<StoreOutcome>> CopyAclsAsync(IReadOnlyList<AclBinding> bindings) => CreateAclsAsync(bindings);

    /// <summary>Deletes the rules that match a filter.</summary>
    /// <returns>The outcome, and the rules that were deleted.</returns>
    Task<(StoreOutcome Outcome, IReadOnlyList<AclBinding> Deleted)> DeleteAclsAsync(AclFilter filter);

    /// <summary>Stores a user's credentials. A null value deletes the credential, and with the last one the user's tokens.</summary>
    /// <returns>
    /// <see cref="ErrorCode.ResourceNotFound"/> if a credential to delete does not exist; nothing is changed in that case.
    /// </returns>
    Task<StoreOutcome> AlterUserAsync(string user, IReadOnlyDictionary<SaslMechanism, ScramCredential?> changes);

    /// <summary>Gives a user a role, or takes it away. The user needs no credentials here.</summary>
    /// <returns><see cref="ErrorCode.ResourceNotFound"/> if the user does not have the role that it is to lose.</returns>
    Task<StoreOutcome> AlterRoleAsync(string user, string role, bool isAssigned) =>
        Task.FromResult(StoreOutcome.Refused(ErrorCode.InvalidRequest, "This store keeps no roles."));

    /// <summary>Sets an entity's quotas. A null value removes the quota.</summary>
    Task<StoreOutcome> AlterQuotasAsync(QuotaEntity entity, IReadOnlyDictionary<QuotaKind, double?> changes);
}
