using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Embedding;

/// <summary>
/// Links an app's silo to the node inside it. The node has its own service provider, so it starts and stops while the silo runs, and
/// replaces none of the app's services. Thread-safe.
/// </summary>
internal sealed class EmbeddedNode
{
    // Both are written only by the node's startup and shutdown.
    private volatile IServiceProvider? _services;
    private volatile NodeClaim? _claim;

    /// <summary>Raised when this node or another one starts or stops.</summary>
    public event Action? Changed;

    /// <summary>What this silo reports to the others; null if it runs no node.</summary>
    public NodeClaim? Claim
    {
        get => _claim;
        set => _claim = value;
    }

    /// <summary>The live nodes; null while this one is not running.</summary>
    public IClusterNodes? Nodes => _services?.GetRequiredService<IClusterNodes>();

    /// <exception cref="SiloUnavailableException">The node is not running. Clients retry after this exception.</exception>
    public IServiceProvider Services =>
        _services ?? throw new SiloUnavailableException("StreamCoord is not running on this silo. The silo's log gives the reason.");

    /// <summary>The node's services, which are the silo's own unless the node is embedded.</summary>
    public static IServiceProvider ServicesOf(IServiceProvider silo) => silo.GetService<EmbeddedNode>()?.Services ?? silo;

    public void Attach(IServiceProvider services)
    {
        _services = services;
        _claim = _claim! with { IsRunning = true };
        Nodes!.Changed += () => Changed?.Invoke();
        Changed?.Invoke();
    }

    public void Detach()
    {
        _claim = _claim! with { IsRunning = false };
        _services = null;
        Changed?.Invoke();
    }
}
