using System.Globalization;
using System.Security.Cryptography;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <inheritdoc cref="IDelegationTokens"/>
internal sealed class DelegationTokens(
    DelegationStore store,
    SecurityFollower users,
    DelegationOptions options,
    IEventLog events,
    TimeProvider time,
    RestoredTokens? restored = null
) : IDelegationTokens, IDisposable
{
    private const int AttemptsMax = 20;

    private static readonly DelegationReply Contended = DelegationReply.Refused(
        ErrorCode.RequestTimedOut,
        "Too many concurrent changes to the same token. Try again."
    );

    private readonly DelegationRules _rules = new(options);

    // Held from counting the tokens until a new one is stored. Each other silo can still exceed a limit by one.
    private readonly SemaphoreSlim _creating = new(1, 1);

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public bool IsValid(string id) =>
        options.CountMax > 0 && store.Cached.TryGetValue(id, out DelegationToken? token) && !token.HasExpired(NowMs);

    public async Task<DelegationToken?> FindAsync(string id)
    {
        if (options.CountMax == 0)
        {
            throw new SaslException(DelegationRules.TurnedOff);
        }
        try
        {
            await (restored?.RevokeAsync() ?? Task.CompletedTask);
            // Another silo may just have created or renewed it.
            return IsValid(id) ? store.Cached.GetValueOrDefault(id) : (await store.ReadAsync(id)).Token;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new IOException($"The delegation token {id} cannot be checked now. {failure.Brief()}", failure);
        }
    }

    public async Task<(StoreOutcome Outcome, IReadOnlyList<DelegationToken> Tokens)> ListAsync(DelegationCaller caller)
    {
        try
        {
            await (restored?.RevokeAsync() ?? Task.CompletedTask);
            return _rules.CheckCaller(caller) is { } refusal
                ? (refusal.Outcome, [])
                : (
                    StoreOutcome.Done,
                    [.. (await store.ListAsync()).Where(token => DelegationRules.MaySee(caller, token)).OrderBy(token => token.IssuedAtMs)]
                );
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return (Unavailable(failure).Outcome, []);
        }
    }

    public async Task<DelegationReply> CreateAsync(DelegationCaller caller, DelegationRequest request)
    {
        if (_rules.CheckCaller(caller) is { } refusal)
        {
            return refusal;
        }
        await _creating.WaitAsync();
        try
        {
            // Deriving the credentials takes too long for a network thread.
            return await Task.Run(() => StoreNewAsync(caller, request));
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return Unavailable(failure);
        }
        finally
        {
            _creating.Release();
        }
    }

    public async Task<DelegationReply> RenewAsync(DelegationCaller caller, string id, long periodMs) =>
        _rules.CheckCaller(caller) ?? await ChangeAsync(id, "Renewed", token => _rules.Renew(caller, token, periodMs, NowMs));

    public async Task<DelegationReply> ExpireAsync(DelegationCaller caller, string id, long periodMs) =>
        _rules.CheckCaller(caller)
        ?? await (
            periodMs < 0
                ? ChangeAsync(id, "Revoked", token => DelegationRules.Revoke(caller, token, NowMs), deletes: true)
                : ChangeAsync(id, "Set the expiry of", token => DelegationRules.SetExpiry(caller, token, periodMs, NowMs))
        );

    public async Task<StoreOutcome> RevokeAllAsync(string user)
    {
        try
        {
            foreach (DelegationToken token in (await store.ListAsync()).Where(token => token.Owner == user || token.Requester == user))
            {
                DelegationReply reply = await ChangeAsync(token.Id, "Revoked", DelegationReply.Done, deletes: true);
                if (reply.Outcome.Error is not (ErrorCode.None or ErrorCode.DelegationTokenNotFound))
                {
                    return reply.Outcome;
                }
            }
            return StoreOutcome.Done;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return Unavailable(failure).Outcome;
        }
    }

    /// <summary>Deletes the expired tokens, except those that seem so only because the wall clock was set forward.</summary>
    public async Task DeleteExpiredAsync()
    {
        ClockReading now = time.Read();
        long certainMs = now.NowMs - now.SetForwardMs;
        foreach (DelegationToken cached in store.Cached.Values.Where(token => token.HasExpired(certainMs)))
        {
            if (await store.ReadAsync(cached.Id) is ({ } token, var version) && token.HasExpired(certainMs))
            {
                await store.TryDeleteAsync(token.Id, version);
            }
        }
    }

    public void Dispose() => _creating.Dispose();

    private static DelegationReply Unavailable(Exception failure) =>
        DelegationReply.Refused(ErrorCode.RequestTimedOut, $"The delegation tokens are unavailable. {failure.Brief()} Try again.");

    private static string Describe(DelegationToken token) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"owner={token.Owner}\nrenewers={string.Join(',', token.Renewers)}\n"
                + $"expires={DateTimeOffset.FromUnixTimeMilliseconds(token.ExpiresAtMs):u}"
        );

    private async Task<DelegationReply> StoreNewAsync(DelegationCaller caller, DelegationRequest request)
    {
        if (_rules.CheckRoom(caller.Principal.Name, await store.ListAsync()) is not null)
        {
            await DeleteExpiredAsync();
            if (_rules.CheckRoom(caller.Principal.Name, await store.ListAsync()) is { } full)
            {
                return full;
            }
        }
        DelegationReply reply = _rules.Create(caller, request, RandomNumberGenerator.GetBytes(DelegationToken.SecretBytes), NowMs);
        if (reply.Token is not { } token)
        {
            return reply;
        }
        if (!await store.TryWriteAsync(token, ZNodeVersion.Missing))
        {
            return Contended;
        }
        events.Changed("Created", SubjectKinds.Token, token.Id, after: Describe(token));
        // A deletion removes the user and then lists its tokens. This goes the other way, so at least one of them sees the other.
        if (caller.IsStoredUser && !await IsStoredAsync(caller.Principal.Name))
        {
            await ChangeAsync(token.Id, "Revoked", DelegationReply.Done, deletes: true);
            return DelegationReply.Refused(ErrorCode.DelegationTokenRequestNotAllowed, $"{caller.Principal} was deleted. Log in again.");
        }
        return reply;
    }

    // This silo's tree has applied the caller's last write, and so every deletion before it.
    private async Task<bool> IsStoredAsync(string user)
    {
        string path = SecurityPaths.Of(new QuotaEntity(user, null));
        await users.ReadAsync(SecurityPaths.RootOf(path)!, [path]);
        return users.State.Current.Users.ContainsKey(user);
    }

    private async Task<DelegationReply> ChangeAsync(
        string id,
        string action,
        Func<DelegationToken, DelegationReply> decide,
        bool deletes = false
    )
    {
        try
        {
            for (int attempt = 0; attempt < AttemptsMax; attempt++)
            {
                if (await store.ReadAsync(id) is not ({ } before, var version))
                {
                    return DelegationReply.Refused(
                        ErrorCode.DelegationTokenNotFound,
                        $"There is no delegation token '{id}'. It may have expired or been revoked."
                    );
                }
                DelegationReply reply = decide(before);
                if (reply.Token is not { } after)
                {
                    return reply;
                }
                if (await (deletes ? store.TryDeleteAsync(id, version) : store.TryWriteAsync(after, version)))
                {
                    events.Changed(action, SubjectKinds.Token, id, Describe(before), deletes ? null : Describe(after));
                    return reply;
                }
            }
            return Contended;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return Unavailable(failure);
        }
    }
}
