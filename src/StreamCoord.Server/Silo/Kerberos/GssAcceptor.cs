using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Storage;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Silo.Kerberos;

/// <summary>
/// Checks tickets on a thread of its own, because the library reads and locks files. A flood of logins therefore takes at most one core.
/// Thread-safe.
/// </summary>
internal sealed partial class GssAcceptor(GssFiles files, ClusterIdentity identity, ILogger<GssAcceptor> logger)
    : IKerberosAcceptor,
        IProblemSource,
        IDisposable
{
    // Bounds the memory of the waiting tokens to 64 MB.
    private const int WaitingMax = 1_000;

    // About 10,000 keys.
    private const int KeytabBytesMax = 1 << 20;

    private static readonly ProblemKind Unreadable = new("keytab-unreadable", SubjectKinds.Broker, "Kerberos logins fail there.", true);

    private readonly BlockingThread _thread = new("kerberos");
    private int _waiting;

    // Why the last login could not read the keytab. Written only by the thread.
    private volatile string? _failure;

    public IEnumerable<ClusterProblem> Problems => Unreadable.OfEach(identity.NodeId, [_failure]);

    /// <summary>Returns why this machine cannot check tickets, or null. Blocks.</summary>
    public static string? FindObstacle(GssFiles files)
    {
        try
        {
            GssContext.Check(files);
            return null;
        }
        catch (DllNotFoundException)
        {
            return Gss.Missing;
        }
        catch (IOException failure)
        {
            return $"it cannot be used: {failure.Message}";
        }
    }

    public async Task<IKerberosContext> AcceptAsync(byte[] token, bool isNegotiated, string? service)
    {
        try
        {
            return Interlocked.Increment(ref _waiting) > WaitingMax
                ? throw new SaslException("Too many Kerberos logins are waiting. Try again.") { IsRetriable = true }
                : await _thread.RunAsync(() => Task.FromResult(Accept(token, isNegotiated, service)));
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Returns null if the keytab is unreadable, too large, or in a format that only the library knows.</summary>
    public Task<Keytab?> TryReadKeytabAsync() =>
        _thread.RunAsync(() =>
        {
            try
            {
                return Task.FromResult(
                    new FileInfo(files.Keytab).Length > KeytabBytesMax ? null : Keytab.Read(File.ReadAllBytes(files.Keytab))
                );
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
            {
                return Task.FromResult<Keytab?>(null);
            }
        });

    public void Dispose() => _thread.Dispose();

    [LoggerMessage(5114, LogLevel.Error, "{Problem}")]
    private static partial void LogUnreadable(ILogger logger, string problem);

    private GssContext Accept(byte[] token, bool isNegotiated, string? service)
    {
        string? problem = null;
        try
        {
            return GssContext.Accept(files, token, isNegotiated, service);
        }
        catch (IOException failure)
        {
            problem = $"Node {identity.NodeId} could not read its keytab for the last login: {failure.Message}. Put the file back.";
            if (problem != _failure)
            {
                LogUnreadable(logger, problem);
            }
            throw new SaslException("The silo cannot read its keytab.") { IsRetriable = true };
        }
        finally
        {
            _failure = problem;
        }
    }
}
