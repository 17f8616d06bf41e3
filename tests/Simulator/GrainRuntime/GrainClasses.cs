using System.Collections.Immutable;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Concurrency;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Serialization;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Serialization.TypeSystem;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>The production grains, with the proxies and serializers that Orleans has generated for them. All silos share these.</summary>
internal static class GrainClasses
{
    private static readonly ServiceProvider Generated = new ServiceCollection()
        .AddSerializer(types =>
            types.AddAssembly(typeof(NodeKey).Assembly).AddAssembly(typeof(IPartitionGrain).Assembly).AddAssembly(typeof(Push).Assembly)
        )
        .BuildServiceProvider();

    private static readonly TypeManifestOptions Types = Generated.GetRequiredService<IOptions<TypeManifestOptions>>().Value;

    private static readonly GrainInterfaceTypeResolver Interfaces = new(
        [new AttributeGrainInterfaceTypeProvider(Generated)],
        Generated.GetRequiredService<TypeConverter>()
    );

    private static readonly Dictionary<GrainType, GrainClass> Classes = typeof(NodeKey)
        .Assembly.GetTypes()
        .Where(type => type.IsSubclassOf(typeof(Grain)) && !type.IsAbstract)
        .ToDictionary(type => type.GetCustomAttribute<GrainTypeAttribute>()!.GetGrainType(Generated, type), type => new GrainClass(type));

    // By grain interface.
    private static readonly Dictionary<Type, (GrainType Grain, GrainInterfaceType Interface, ConstructorInvoker Proxy)> Contracts = [];

    private static readonly Serializer Serializer = Generated.GetRequiredService<Serializer>();

    public static DeepCopier Copier { get; } = Generated.GetRequiredService<DeepCopier>();

    public static GrainManifest Manifest { get; } =
        new(
            Classes.ToImmutableDictionary(each => each.Key, each => PropertiesOf(each.Key, each.Value.Type)),
            Types.Interfaces.ToImmutableDictionary(Interfaces.GetGrainInterfaceType, _ => new GrainInterfaceProperties(
                ImmutableDictionary.Create<string, string>(StringComparer.Ordinal)
            ))
        );

    /// <summary>That of a silo with the oldest version.</summary>
    public static GrainManifest OlderManifest { get; } =
        new(
            Manifest.Grains.ToImmutableDictionary(
                each => each.Key,
                each => new GrainProperties(each.Value.Properties.Remove(ClusterVersion.Property))
            ),
            Manifest.Interfaces
        );

    /// <summary>Returns what another silo would receive.</summary>
    public static T Transmit<T>(T message) => Serializer.Deserialize<T>(Serializer.SerializeToArray(message))!;

    public static GrainClass Of(GrainId grain) => Classes[grain.Type];

    public static Type ContractOf(GrainInterfaceType type) => Contracts.First(each => each.Value.Interface == type).Key;

    /// <summary>Creates a proxy whose calls go to a silo's runtime. Without a type, it refers to the interface's default class.</summary>
    public static object CreateProxy(Type contract, GrainType? type, IdSpan key, IGrainReferenceRuntime runtime)
    {
        if (!Contracts.TryGetValue(contract, out var found))
        {
            // The class and the proxy of a derived interface implement this one too.
            GrainType grain =
                contract == typeof(IReplicaService) || contract.IsAssignableTo(typeof(IGrainObserver))
                    ? default
                    : Classes
                        .Where(each => each.Value.Type.IsAssignableTo(contract))
                        .MinBy(each => each.Value.Type.GetInterfaces().Length)
                        .Key;
            Type proxy = Types.InterfaceProxies.Where(contract.IsAssignableFrom).MinBy(each => each.GetInterfaces().Length)!;
            Contracts[contract] = found = (
                grain,
                Interfaces.GetGrainInterfaceType(contract),
                ConstructorInvoker.Create(proxy.GetConstructors()[0])
            );
        }
        var shared = new GrainReferenceShared(
            type ?? found.Grain,
            found.Interface,
            interfaceVersion: 0,
            runtime,
            InvokeMethodOptions.None,
            Generated.GetRequiredService<CodecProvider>(),
            Generated.GetRequiredService<CopyContextPool>(),
            Generated
        );
        return found.Proxy.Invoke(shared, key);
    }

    private static GrainProperties PropertiesOf(GrainType grain, Type type)
    {
        Dictionary<string, string> properties = [];
        foreach (IGrainPropertiesProviderAttribute attribute in type.GetCustomAttributes().OfType<IGrainPropertiesProviderAttribute>())
        {
            attribute.Populate(Generated, type, grain, properties);
        }
        return new GrainProperties(properties.ToImmutableDictionary(StringComparer.Ordinal));
    }
}

/// <summary>What the runtime reads from a grain's class.</summary>
internal sealed class GrainClass(Type type)
{
    public Type Type => type;

    public bool IsReentrant { get; } = type.IsDefined(typeof(ReentrantAttribute));

    public PlacementStrategy Placement { get; } =
        type.IsDefined(typeof(ReadyPlacementAttribute))
            ? new ReadyPlacement()
            : type.GetCustomAttribute<PlacementAttribute>(inherit: false)?.PlacementStrategy ?? new RandomPlacement();

    public ObjectFactory Create => field ??= ActivatorUtilities.CreateFactory(type, []);
}
