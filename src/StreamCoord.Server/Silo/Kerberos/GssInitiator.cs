using System.Diagnostics.CodeAnalysis;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>
/// Gets a principal's tickets through the system's GSSAPI. The library waits for the KDC, so each login runs on a thread of its own, one at
/// a time. A realm that does not respond thus delays no other. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Forget frees the tickets, and the semaphore has no handle.")]
internal sealed class GssInitiator(Keytab keytab, string principal) : IKerberosInitiator
{
    // Guards _tickets, which is null until a login needs it.
    private readonly SemaphoreSlim _turn = new(1);
    private TicketCache? _tickets;

    public async Task<(byte[] Token, IKerberosKey Key)> BeginAsync(string service, string host, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        // The library cannot be interrupted. If the caller leaves, the garbage collector frees the key.
        return await Task
            .Factory.StartNew(() => Begin(service, host), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .WaitAsync(stop)
            .ConfigureAwait(false);
    }

    public void Forget() => ForgetAsync().Ignore();

    private async Task ForgetAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        _tickets?.Dispose();
        _tickets = null;
        _turn.Release();
    }

    // Ends the caller's turn.
    private (byte[] Token, IKerberosKey Key) Begin(string service, string host)
    {
        try
        {
            _tickets ??= TicketCache.Create();
            using var keys = new MemoryFile(keytab.Content.Span);
            return GssClient.Initiate(principal, keys.Path, _tickets.Name, $"{service}@{host}");
        }
        catch (Exception failure) when (failure is DllNotFoundException or EntryPointNotFoundException)
        {
            throw new SaslException($"{Gss.Missing} on every silo.");
        }
        catch (SaslException)
        {
            // With an expired ticket in the cache, the library reports that instead of why it cannot get a new one.
            _tickets?.Dispose();
            _tickets = null;
            throw;
        }
        catch (IOException failure)
        {
            throw new SaslException($"The silo cannot pass the keytab to the Kerberos library: {failure.Message}");
        }
        finally
        {
            _turn.Release();
        }
    }
}
