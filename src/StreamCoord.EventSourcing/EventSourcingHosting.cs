using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using StreamCoord.EventSourcing.Journals;

namespace StreamCoord.EventSourcing;

/// <summary>Registers log-consistency providers. They use the client of <c>AddStreamCoordClient</c>.</summary>
public static class EventSourcingHosting
{
    /// <summary>Adds a provider that stores the events of journaled grains in one topic.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The name in the grains' <c>LogConsistencyProvider</c> attribute; <c>Default</c> for grains without one.</param>
    /// <param name="configure">Sets the options.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">The options are invalid.</exception>
    public static ISiloBuilder AddStreamCoordEventSourcing(this ISiloBuilder silo, string name, Action<EventSourcingOptions> configure)
    {
        var options = new EventSourcingOptions();
        configure(options);
        StreamCoordClient.Require(options.Check(), typeof(EventSourcingOptions));
        silo.Services.RequireClientAtStart(nameof(AddStreamCoordEventSourcing));
        // Orleans registers the services that journaled grains need only with a provider of its own. Ours then replaces that.
        silo.AddCustomStorageBasedLogConsistencyProvider(name);
        silo.Services.AddKeyedSingleton<ILogViewAdaptorFactory>(name, (services, _) =>
            new JournalProvider(
                services.GetRequiredService<StreamCoordClient>(),
                options,
                services.GetRequiredService<ILogger<JournalProvider>>()
            )
        );
        return silo;
    }
}
