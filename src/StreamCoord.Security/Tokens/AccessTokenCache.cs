namespace StreamCoord.Security;

/// <summary>Keeps a client's access token, and decides when to request the next. One request runs at a time. Thread-safe.</summary>
/// <param name="request">Requests a token within a time limit of its own, or throws <see cref="SaslException"/>.</param>
/// <param name="time">The clock.</param>
public sealed class AccessTokenCache(Func<Task<AccessToken>> request, TimeProvider time)
{
    // Kafka's sasl.login.refresh.window.factor. A session ends with its token, so a login needs one that has some time left.
    private const double RefreshFactor = 0.8;

    // Providers limit or bill requests, so logins that keep failing must not cause one each.
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RefusedAgeMin = TimeSpan.FromSeconds(30);

    // Guards the fields below.
    private readonly Lock _lock = new();

    // The newest token, and the time before it was requested.
    private (AccessToken Token, long Since, bool IsRefused)? _held;

    // The newest request, and when it failed, if it has.
    private Task<string>? _request;
    private long? _failedAt;

    /// <summary>Returns a token for a login. While the provider fails, that is the last one, until it expires.</summary>
    /// <exception cref="SaslException">There is no valid token.</exception>
    public async Task<string> GetAsync(CancellationToken stop)
    {
        try
        {
            return await FindOrRequest().WaitAsync(stop);
        }
        catch (SaslException) when (FindValid() is { } valid)
        {
            return valid;
        }
    }

    /// <summary>Notes that a server has refused a token, which may have been revoked. It is then replaced early.</summary>
    public void NoteRefusal(string token)
    {
        lock (_lock)
        {
            _held = _held is { } held && held.Token.Text == token ? held with { IsRefused = true } : _held;
        }
    }

    private static bool IsDue(AccessToken token, TimeSpan age, bool isRefused) =>
        age >= token.Lifetime * RefreshFactor || (isRefused && age >= RefusedAgeMin);

    private Task<string> FindOrRequest()
    {
        lock (_lock)
        {
            if (_held is var (token, since, isRefused) && !IsDue(token, time.GetElapsedTime(since), isRefused))
            {
                return Task.FromResult(token.Text);
            }
            bool isPaused = _failedAt is { } failedAt && time.GetElapsedTime(failedAt) < PauseAfterFailure;
            if (_request is null || (_request.IsCompleted && !isPaused))
            {
                _request = RequestAsync();
            }
            return _request;
        }
    }

    private string? FindValid()
    {
        lock (_lock)
        {
            return _held is var (token, since, _) && time.GetElapsedTime(since) < token.Lifetime ? token.Text : null;
        }
    }

    private async Task<string> RequestAsync()
    {
        long since = time.GetTimestamp();
        try
        {
            AccessToken token = await request().ConfigureAwait(false);
            lock (_lock)
            {
                (_held, _failedAt) = ((token, since, false), null);
            }
            return token.Text;
        }
        catch (SaslException)
        {
            lock (_lock)
            {
                _failedAt = time.GetTimestamp();
            }
            throw;
        }
    }
}
