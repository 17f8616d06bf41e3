using StreamCoord.Server;
using Xunit;

namespace StreamCoord.Testing.Xunit;

/// <summary>
/// Runs a server for xUnit.net v3. Use it as a class, collection or assembly fixture to share one server, or as the base of a test class
/// to give each test its own.
/// </summary>
public class StreamCoordFixture : IAsyncLifetime
{
    private StreamCoordServer? _server;

    /// <summary>The running server.</summary>
    public StreamCoordServer Server =>
        _server ?? throw new InvalidOperationException("The server has not started yet. Use it in a test, or after InitializeAsync.");

    /// <summary>The server's faults. All are off at first.</summary>
    public ServerFaults Faults { get; } = new();

    /// <inheritdoc/>
    public virtual async ValueTask InitializeAsync()
    {
        StreamCoordServerBuilder builder = new StreamCoordServerBuilder().WithFaults(Faults);
        if (TestContext.Current.TestOutputHelper is { } output)
        {
            builder.WithLog(output.WriteLine);
        }
        Configure(builder);
        _server = await builder.StartAsync(TestContext.Current.CancellationToken);
    }

    /// <inheritdoc/>
    public virtual async ValueTask DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? default);
        GC.SuppressFinalize(this);
    }

    /// <summary>Prepares settings, topics and znodes before the server starts.</summary>
    protected virtual void Configure(StreamCoordServerBuilder builder) { }
}
