using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;
using StreamCoord.Client.Calls;
using StreamCoord.Grains;
using StreamCoord.Logins;

namespace StreamCoord.Client.Security;

/// <summary>
/// Logs in to each silo before the Orleans handshake and attaches the returned caller identity to outgoing grain calls. Safe for concurrent
/// use.
/// </summary>
/// <param name="options">The credentials and trusted CAs.</param>
/// <param name="time">The clock.</param>
/// <param name="nameOf">Returns the configured host name of a silo, or null.</param>
internal sealed class GatewayLogins(ClientSecurityOptions options, TimeProvider time, Func<EndPoint?, string?>? nameOf = null)
    : IOutgoingGrainCallFilter
{
    // A silo that refuses a certificate closes each connection at once. One that is busy or stopping closes it late, or only once.
    private const int ClosedLoginsMax = 3;
    private static readonly TimeSpan AtOnce = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private volatile string _caller = "";

    // The consecutive logins that a silo has closed at once. Changed atomically.
    private int _closedCount;

    /// <summary>Why the latest connection was rejected, which Orleans does not report; null if it was accepted.</summary>
    public string? Refusal { get; private set; }

    /// <summary>What the <see cref="Refusal"/> will be if silos keep closing the login; null if they do not.</summary>
    public string? Suspicion { get; private set; }

    /// <summary>The TLS options. Each connection reloads the files.</summary>
    public TlsOptions Tls =>
        new()
        {
            RemoteCertificateMode = RemoteCertificateMode.NoCertificate,
            OnAuthenticateAsClient = (connection, tls) =>
                Prepare((SslClientAuthenticationOptions)tls.SslClientAuthenticationOptions, connection.RemoteEndPoint),
        };

    /// <summary>Logs in on a connection.</summary>
    /// <exception cref="AuthenticationException">The silo rejected the login.</exception>
    public async Task ConnectAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using (var limit = new CancellationTokenSource(Limit, time))
        {
            (bool isWelcome, string text) = await AskAsync(connection, limit.Token).ConfigureAwait(false);
            if (!isWelcome)
            {
                Refusal = $"The silo at {connection.RemoteEndPoint} rejected this app: {text}";
                throw new AuthenticationException(Refusal);
            }
            (_caller, Refusal, Suspicion, _closedCount) = (text, null, null, 0);
        }
        await next(connection).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        while (true)
        {
            string caller = _caller;
            if (caller.Length > 0)
            {
                // Applies to this call only; the caller's own context is not changed.
                RequestContext.Set(GatewayLogin.CallerKey, caller);
            }
            try
            {
                await context.Invoke().ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (IsOutdated(caller, failure))
            {
                // The silo has not executed the call, so any call may be repeated.
                (context.Request as ISentOnce)?.Sends = new();
            }
            catch (Exception failure) when (failure is not TimeoutException && GrainFailures.IsTransient(failure) && Refusal is { } cause)
            {
                throw new OrleansException(cause, failure);
            }
        }
    }

    // The call has waited for a new connection, whose login has replaced the token. A standalone silo forgets its tokens at a restart.
    private bool IsOutdated(string caller, Exception failure) =>
        caller != _caller && failure.Message.Contains(GatewayLogin.NotLoggedIn, StringComparison.Ordinal);

    private async Task<(bool IsWelcome, string Text)> AskAsync(ConnectionContext connection, CancellationToken cancellationToken)
    {
        long begun = time.GetTimestamp();
        (string user, string password) = options.ReadLogin();
        try
        {
            await GatewayLogin.WriteRequestAsync(connection.Transport.Output, user, password, cancellationToken).ConfigureAwait(false);
            return await GatewayLogin.ReadReplyAsync(connection.Transport.Input, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            if (time.GetElapsedTime(begun) > AtOnce)
            {
                (Suspicion, _closedCount) = (null, 0);
                throw;
            }
            string hint = options.CertificatePath is null
                ? $"It closed the connection and may require a client certificate. "
                    + $"Set {nameof(ClientSecurityOptions.CertificatePath)} if StreamCoord:Orleans:ClientAuth is Required."
                : $"It closed the connection. Check that its StreamCoord:Tls:ClientCaPath contains the CA that issued the certificate "
                    + $"in '{options.CertificatePath}'.";
            Suspicion = $"The silo at {connection.RemoteEndPoint} rejected this app: {hint}";
            if (Interlocked.Increment(ref _closedCount) < ClosedLoginsMax)
            {
                throw;
            }
            return (false, hint);
        }
    }

    private void Prepare(SslClientAuthenticationOptions tls, EndPoint? silo)
    {
        string name = options.ServerName ?? nameOf?.Invoke(silo) ?? (silo as IPEndPoint)?.Address.ToString() ?? "";
        tls.TargetHost = name;
        if (options.CertificatePath is { } path)
        {
            try
            {
                tls.ClientCertificateContext = CertificateFiles.ReadOwn(
                    File.ReadAllBytes(path),
                    options.KeyPath is { } key ? File.ReadAllBytes(key) : null
                );
            }
            catch (Exception failure) when (failure is CryptographicException or ArgumentException)
            {
                Refusal = $"The certificate '{path}' cannot be used. {failure.Message} Set {nameof(options.KeyPath)} to its key.";
                throw;
            }
        }
        CertificateTrust
            .Load(options.CaPath)
            .Apply(tls, (errors, fault) =>
                Refusal =
                    $"This app does not trust the silo at {silo}. {fault} "
                    + (
                        errors == SslPolicyErrors.RemoteCertificateNameMismatch
                            ? $"Set {nameof(ClientSecurityOptions.ServerName)} to a name that all silos' certificates have."
                            : $"It needs a valid one from a trusted CA. Set {nameof(ClientSecurityOptions.CaPath)} to that CA's PEM file."
                    )
            );
    }
}
