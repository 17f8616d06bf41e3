using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace StreamCoord.Client;

/// <summary>Adds znodes as a configuration source.</summary>
public static class ConfigurationHosting
{
    /// <summary>
    /// Adds the znodes below a path to the configuration, with precedence over existing sources. With the path <c>/app/config</c>, the
    /// znode <c>/app/config/Smtp/Host</c> becomes <c>Smtp:Host</c>. Values are available once the host has started and are reloaded
    /// atomically on every change, so values set by one multi appear together. Changes trigger <c>IOptionsMonitor</c> and reload tokens.
    /// </summary>
    /// <param name="builder">The host builder. Call <c>AddStreamCoordClient</c> first.</param>
    /// <param name="path">The root znode, which need not exist yet. Data is read as UTF-8; znodes without data are skipped.</param>
    /// <exception cref="InvalidOperationException">No client is registered.</exception>
    public static IHostApplicationBuilder AddZNodeConfiguration(this IHostApplicationBuilder builder, string path)
    {
        if (!builder.Services.Any(service => service.ServiceType == typeof(StreamCoordClient)))
        {
            throw new InvalidOperationException(
                $"No StreamCoord client is registered: "
                    + $"call {nameof(ClientHosting.AddStreamCoordClient)} before {nameof(AddZNodeConfiguration)}."
            );
        }
        var values = new ZNodeConfigurationSource();
        builder.Configuration.Add(values);
        builder.Services.AddSingleton<IHostedService>(provider =>
            ActivatorUtilities.CreateInstance<ConfigurationFollower>(provider, values, path)
        );
        return builder;
    }
}
