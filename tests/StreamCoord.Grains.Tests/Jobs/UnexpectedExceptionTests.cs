using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Problems;

namespace StreamCoord.Grains.Tests.Jobs;

public sealed class UnexpectedExceptionTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly LoggerFactory _loggers = new();
    private readonly UnexpectedExceptions _source;
    private readonly Attempts _attempts;

    public UnexpectedExceptionTests()
    {
        _source = new UnexpectedExceptions(new ClusterIdentity("c", new NodeId(2), default), _time, _loggers);
        _attempts = new Attempts(_time, _loggers.CreateLogger<Attempts>());
    }

    [Fact]
    public async Task ABugInAStep_IsAProblemForAnHour()
    {
        string? message = await _attempts.TryAsync(() => throw new KeyNotFoundException("The topic 'secret' is missing."));

        Assert.StartsWith("An unexpected KeyNotFoundException", message, StringComparison.Ordinal);
        Assert.Matches("^Broker 2 has logged an unexpected KeyNotFoundException as event 2616", Assert.Single(_source.Problems).Message);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Empty(_source.Problems);
    }

    [Fact]
    public async Task AnOutage_AndAnExceptionOfTheApp_AreNoBugs()
    {
        Assert.Equal("No response.", await _attempts.TryAsync(() => throw new TimeoutException("No response.")));
        _loggers.CreateLogger("StreamCoord.Client.Consumer").Log(LogLevel.Error, 1, "", new KeyNotFoundException(), (text, _) => text);

        Assert.Empty(_source.Problems);
    }

    public void Dispose()
    {
        _source.Dispose();
        _loggers.Dispose();
    }
}
