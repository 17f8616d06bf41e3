namespace StreamCoord.Security;

/// <summary>The cluster's delegation tokens, which follow <see cref="DelegationRules"/>. One per silo; thread-safe.</summary>
/// <remarks>A successful change is durable and in effect on this silo. Every silo accepts a new or renewed token at once.</remarks>
public interface IDelegationTokens
{
    /// <summary>Whether a token exists and has not expired. Reads only memory, so it can be called for every request.</summary>
    bool IsValid(string id);

    /// <summary>Returns the token of a login, which may have expired; null if there is none.</summary>
    /// <exception cref="IOException">This silo has no such valid token, and cannot find out whether the cluster has one.</exception>
    /// <exception cref="SaslException">Tokens are turned off.</exception>
    Task<DelegationToken?> FindAsync(string id);

    /// <summary>Lists the tokens that the caller may see, oldest first.</summary>
    Task<(StoreOutcome Outcome, IReadOnlyList<DelegationToken> Tokens)> ListAsync(DelegationCaller caller);

    /// <summary>Creates a token.</summary>
    Task<DelegationReply> CreateAsync(DelegationCaller caller, DelegationRequest request);

    /// <summary>Lets a token expire after a period from now, which is at most the configured one. 0 or less selects that.</summary>
    Task<DelegationReply> RenewAsync(DelegationCaller caller, string id, long periodMs);

    /// <summary>Lets a token expire after a period from now. A negative period deletes it.</summary>
    Task<DelegationReply> ExpireAsync(DelegationCaller caller, string id, long periodMs);

    /// <summary>Deletes the tokens that log in as a user, and those that it has created, whose passwords it knows.</summary>
    Task<StoreOutcome> RevokeAllAsync(string user);
}
