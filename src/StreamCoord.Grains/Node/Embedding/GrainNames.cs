using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace StreamCoord.Grains.Embedding;

/// <summary>
/// Orleans names a grain type after its class, so an app's TopicGrain or QueueGrain has the type of one of ours, and the silo would not
/// start. The app's type may be in its stored state, so ours takes another name then. Callers find it in the silo's manifest. Thread-safe.
/// </summary>
internal sealed class GrainNames(IOptions<GrainTypeOptions> types, IServiceProvider services)
    : IGrainTypeProvider,
        IGrainInterfacePropertiesProvider
{
    private const string Prefix = "streamcoord.";

    private static readonly Assembly Own = typeof(GrainNames).Assembly;

    // Read late, because Orleans' resolver needs this provider. It resolves the app's classes without the set.
    private HashSet<string> Taken =>
        field ??= [
            .. from type in types.Value.Classes
            where type.Assembly != Own
            select services.GetRequiredService<GrainTypeResolver>().GetGrainType(type).ToString(),
        ];

    /// <summary>Call it after adding Orleans. The first provider of a type decides, but the last provider of a property.</summary>
    public static void Register(IServiceCollection services)
    {
        services.AddSingleton<GrainNames>();
        services.Insert(0, ServiceDescriptor.Singleton<IGrainTypeProvider>(provider => provider.GetRequiredService<GrainNames>()));
        services.AddSingleton<IGrainInterfacePropertiesProvider>(provider => provider.GetRequiredService<GrainNames>());
    }

    /// <summary>Returns the type that a class of ours declares, or null for another class.</summary>
    public static string? Original(Type grainClass) =>
        grainClass.Assembly == Own
            ? grainClass.GetCustomAttribute<GrainTypeAttribute>(inherit: false)?.GetGrainType(null!, grainClass).ToString()
            : null;

    /// <inheritdoc/>
    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        grainType = Original(type) is { } name && Taken.Contains(name) ? GrainType.Create(Prefix + name) : default;
        return !grainType.IsDefault;
    }

    /// <inheritdoc/>
    public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
    {
        if (
            (interfaceType.Assembly == Own || interfaceType.Assembly == typeof(ITopic).Assembly)
            && properties.TryGetValue(WellKnownGrainInterfaceProperties.DefaultGrainType, out string? name)
            && Taken.Contains(name)
        )
        {
            properties[WellKnownGrainInterfaceProperties.DefaultGrainType] = Prefix + name;
        }
    }
}
