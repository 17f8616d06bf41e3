using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Tests.Hosting;

public sealed class FaultLoggingTests : ILoggerFactory, ILogger
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<(LogLevel Level, string Text, Exception? Exception)> _entries = [];
    private readonly FaultLogging _logging;

    public FaultLoggingTests() => _logging = new FaultLogging(this, new(), _time);

    [Fact]
    public void Fault_IsDebugFromOrleans_AndHasNoStackTraceFromTheSilo()
    {
        var fault = new InvalidOperationException($"It broke.{Environment.NewLine}   at Orleans.Send()", new TimeoutException());

        Warn("Orleans.Grain", 1, fault);
        Warn("StreamCoord.Grains", 1, fault);

        Assert.Equal([(LogLevel.Debug, "Failed.", fault), (LogLevel.Warning, "Failed. It broke.", null)], _entries);
    }

    [Fact]
    public void AStreamsProducer_ThatEndedWithItsSilo_IsNoWarning()
    {
        Warn("Orleans.Streams.PubSubRendezvousGrain", 103406, null);

        Assert.Equal(LogLevel.Debug, Assert.Single(_entries).Level);
    }

    [Fact]
    public void AStartThatIsRepeatedWithAnotherPort_IsNoWarning()
    {
        Warn("Microsoft.Extensions.Hosting.Internal.Host", 11, new SocketException((int)SocketError.AddressAlreadyInUse));

        Assert.Equal(LogLevel.Debug, Assert.Single(_entries).Level);
    }

    [Fact]
    public void UnexpectedException_KeepsItsStackTrace()
    {
        var bug = new OrleansException("Wrapped.", new InvalidOperationException());

        Warn("Orleans.Grain", 1, bug);
        Warn("StreamCoord.Grains", 1, bug);

        Assert.Equal([(LogLevel.Warning, "Failed.", bug), (LogLevel.Warning, "Failed.", bug)], _entries);
    }

    [Fact]
    public void Retries_AreLoggedTwiceAMinute_AndOtherWarningsAlways()
    {
        for (int second = 0; second < 60; second++, _time.Advance(TimeSpan.FromSeconds(1)))
        {
            Warn("StreamCoord.Grains", 2831, null);
            Warn("StreamCoord.Grains", 2853, null);
        }

        Assert.Equal(2 + 60, _entries.Count(entry => entry.Level == LogLevel.Warning));
    }

    void IDisposable.Dispose() => _logging.Dispose();

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => _entries.Add((logLevel, formatter(state, exception), exception));

    private void Warn(string category, int eventId, Exception? exception) =>
        _logging.CreateLogger(category).Log(LogLevel.Warning, eventId, "Failed.", exception, (text, _) => text);
}
