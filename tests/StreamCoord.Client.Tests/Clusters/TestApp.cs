using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Client.Tests.Clusters;

/// <summary>An application with a health check, whose log a test can read.</summary>
internal sealed class TestApp : IAsyncDisposable, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _log = [];

    public TestApp(Action<IServiceCollection> configure)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(this).AddFilter("Microsoft", LogLevel.None);
        builder.Services.AddHealthChecks();
        configure(builder.Services);
        Host = builder.Build();
    }

    public IHost Host { get; }

    public string[] Messages => [.. _log.Select(each => each.Text)];

    public string[] Warnings => [.. from each in _log where each.Level >= LogLevel.Warning select each.Text];

    /// <summary>Starts an application that shares the fixture's connection.</summary>
    public static async Task<TestApp> StartAsync(OutsideFixture outside, Action<IServiceCollection> configure)
    {
        var app = new TestApp(services =>
            configure(services.AddSingleton(outside.Grains).AddStreamCoordClient().AddHealthChecks().AddStreamCoord().Services)
        );
        await app.StartAsync();
        return app;
    }

    public Task StartAsync() => Host.StartAsync(TestContext.Current.CancellationToken);

    public T Get<T>()
        where T : notnull => Host.Services.GetRequiredService<T>();

    public async Task<HealthReportEntry> CheckHealthAsync() =>
        (await Get<HealthCheckService>().CheckHealthAsync(TestContext.Current.CancellationToken)).Entries.Single().Value;

    public async ValueTask DisposeAsync()
    {
        if (
            Get<IHostApplicationLifetime>() is
            { ApplicationStarted.IsCancellationRequested: true, ApplicationStopping.IsCancellationRequested: false }
        )
        {
            await Host.StopAsync();
        }
        await ((IAsyncDisposable)Host).DisposeAsync();
    }

    void IDisposable.Dispose() { }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => _log.Enqueue((logLevel, formatter(state, exception)));
}
