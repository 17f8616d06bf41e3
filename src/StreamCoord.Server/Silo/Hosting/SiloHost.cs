using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Tiering;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Hosting;

/// <summary>A started silo with its listeners. Owns the web application, but not the <see cref="SiloResources"/>.</summary>
internal sealed class SiloHost : IAsyncDisposable
{
    private const int StartAttemptsMax = 5;

    private readonly WebApplication _application;
    private readonly SiloResources _resources;
    private readonly IHostApplicationLifetime _lifetime;
    private readonly string _httpAuthority;

    private SiloHost(WebApplication application, SiloResources resources, Endpoints endpoints)
    {
        (_application, _resources, _lifetime, Endpoints) = (application, resources, application.Lifetime, endpoints);
        _httpAuthority = resources.Options.Listeners.HttpAdvertised ?? new Uri(application.Urls.First()).Authority;
    }

    public Endpoints Endpoints { get; }

    public Uri HttpAddress => new($"{(_resources.Options.Tls.HasHttps ? "https" : "http")}://{_httpAuthority}");

    public IServiceProvider Services => _application.Services;

    public bool IsStopping => _lifetime.ApplicationStopping.IsCancellationRequested;

    /// <summary>Starts Orleans and the listeners. Chooses ports again and retries if another process has just taken one.</summary>
    /// <exception cref="StartRefusedException">The silo cannot start with this configuration.</exception>
    public static async Task<SiloHost> StartAsync(SiloResources resources, SiloSetup setup, CancellationToken cancellationToken)
    {
        ListenerOptions listeners = resources.Options.Listeners;
        for (int attempt = 1; attempt <= StartAttemptsMax; attempt++)
        {
            Endpoints endpoints = Endpoints.Choose(listeners);
            if (setup.App?.GetRequiredService<ILocalSiloDetails>() is { } silo)
            {
                endpoints = endpoints with
                {
                    Silo = silo.SiloAddress.Endpoint,
                    Gateway = (silo.GatewayAddress ?? silo.SiloAddress).Endpoint,
                };
            }
            WebApplication application = SiloApplication.Build(resources, endpoints, setup);
            try
            {
                await application.StartAsync(cancellationToken);
                return new SiloHost(application, resources, endpoints);
            }
            catch (Exception failure)
            {
                // Disposal cancels the background services, which the host logs as their failure unless it is stopping.
                application.Lifetime.StopApplication();
                await application.DisposeAsync();
                if (!Ports.IsTaken(failure))
                {
                    throw;
                }
            }
        }
        IEnumerable<string> all = listeners.All.Select(listener => $"{listener.Endpoint} (StreamCoord:{listener.Key})");
        throw new StartRefusedException(
            $"A port was taken by another process during startup. Check the endpoints {string.Join(", ", all)}."
        );
    }

    /// <summary>Registers the broker and reports readiness. Returns false if shutdown began first.</summary>
    public async Task<bool> TryServeAsync()
    {
        SiloOptionsSet options = _resources.Options;
        ILogger logger = _application.Logger;
        WriteProfile();
        _resources.Directory.WriteEndpoints(Endpoints.ByName(_httpAuthority));
        _lifetime.ApplicationStopping.Register(_resources.Directory.RemoveEndpoints);
        if (!await TryAwaitTreeAsync(Endpoints.Describe(_httpAuthority, options.Node.Rack, options.Tls.HasHttps)))
        {
            return false;
        }
        Readiness readiness = Services.GetRequiredService<Readiness>();
        readiness.Set(true);
        logger.Serves(
            _resources.Identity.NodeId,
            _resources.Identity.ClusterId,
            string.Join(", ", Endpoints.Kafka.Select(binding => binding.Address)),
            Endpoints.ZooKeeperAddress,
            _httpAuthority,
            Endpoints.Silo,
            Endpoints.Gateway,
            _resources.Directory.Path
        );
        if (options.Orleans.FindOpen(options.Listeners, options.Authorization) is { } open)
        {
            logger.TrustsNetwork(open, options.Orleans.Security);
        }
        _lifetime.ApplicationStopping.Register(() =>
        {
            readiness.Set(false);
            logger.Stops();
        });
        _lifetime.ApplicationStopped.Register(logger.Stopped);
        return true;
    }

    /// <summary>Asks <see cref="WaitForShutdownAsync"/> to stop the silo.</summary>
    public void RequestStop() => _lifetime.StopApplication();

    /// <summary>Waits for a signal or <see cref="RequestStop"/>, then stops the silo.</summary>
    public Task WaitForShutdownAsync() => _application.WaitForShutdownAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task<bool> TryAwaitTreeAsync(BrokerEndpoints broker)
    {
        CancellationToken stopping = _application.Lifetime.ApplicationStopping;
        try
        {
            if (await Services.GetRequiredService<Tiers>().FindMismatchAsync().WaitAsync(stopping) is { } mismatch)
            {
                throw await LeaveAsync(mismatch);
            }
            await Services.RegisterBrokerAsync(broker).WaitAsync(stopping);
            await Services.PublishZooKeeperAsync().WaitAsync(stopping);
            await Services.GetRequiredService<StartupRecovery>().Done.WaitAsync(stopping);
            return true;
        }
        catch (Exception failure) when (stopping.IsCancellationRequested && failure is not StartRefusedException)
        {
            return false;
        }
        catch (WrongVersionException missing)
        {
            throw await LeaveAsync(missing.Message);
        }
        catch (CoordinationUnavailableException failure)
        {
            throw new StartRefusedException($"The znode tree, which stores the topic metadata, is unavailable: {failure.Message}")
            {
                MayHeal = !failure.IsLasting,
            };
        }
    }

    private void WriteProfile()
    {
        if (_resources.Options is not { Secure.Files: { } files } options)
        {
            return;
        }
        (string authorities, TlsCertificates certificates) = (files.Authority, _resources.Certificates!);
        if (certificates.ChainPem is not null)
        {
            authorities = Path.Combine(_resources.Directory.Path, ToolProfile.ChainFileName);
            certificates.Replaced = () => SecurityFiles.Write(authorities, certificates.ChainPem);
            certificates.Replaced();
        }
        UriBuilder url =
            Endpoints.HttpSecure is not { } secure || options.Tls.HasHttps
                ? new(HttpAddress)
                : new("https", ListenerOptions.IsWildcard(secure) ? HttpAddress.Host : $"{secure.Address}", secure.Port);
        if (url.Host == "127.0.0.1" && !certificates.Current.MatchesHostname(url.Host))
        {
            url.Host = "localhost";
        }
        ToolProfile.Of(url.Uri, authorities, options).Write(_resources.Directory.Path);
    }

    // The silo has joined already. It leaves, so that the others need not declare it dead.
    private async Task<StartRefusedException> LeaveAsync(string reason)
    {
        await _application.StopAsync(CancellationToken.None);
        return new StartRefusedException(reason);
    }
}
