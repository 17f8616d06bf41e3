using Microsoft.Extensions.DependencyInjection;

namespace StreamCoord.Grains.Startup;

/// <summary>Everything that one feature adds to a broker. Stateless.</summary>
internal interface IFeature
{
    /// <summary>Returns the checked options, which <see cref="AddServices"/> then finds in its setup; null if there are none.</summary>
    object? ReadOptions(IOptionReader reader) => null;

    /// <summary>Registers what every host with topics gets, even one without the feature, such as a rule that refuses its use.</summary>
    void AddToEveryHost(IServiceCollection services) { }

    /// <summary>Registers the services, jobs and sources of problems.</summary>
    void AddServices(IServiceCollection services, BrokerSetup setup);
}
