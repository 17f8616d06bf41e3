using System.Reflection;

namespace StreamCoord.Architecture.Tests;

/// <summary>Only some projects run Orleans' generator. One that lacks it would compile, and fail at its first call.</summary>
public sealed class OrleansGeneratorTests
{
    private static readonly Type[] Attributes =
    [
        typeof(GenerateSerializerAttribute),
        typeof(RegisterSerializerAttribute),
        typeof(RegisterCopierAttribute),
        typeof(RegisterConverterAttribute),
        typeof(RegisterActivatorAttribute),
    ];

    [Fact]
    public void AnAssembly_ThatDeclaresAGrainOrASerializer_RunsTheGenerator() =>
        Assert.Empty(
            Repository
                .LoadAssemblies()
                .Where(assembly => !RanGenerator(assembly))
                .SelectMany(assembly => assembly.GetTypes().Where(NeedsGenerator))
                .Select(type => $"Set <UsesOrleansGenerator> in the project of {type}.")
        );

    [Theory]
    [InlineData("StreamCoord.Grains", true, true)]
    [InlineData("StreamCoord.Client", true, true)]
    [InlineData("StreamCoord.Silo", false, true)]
    [InlineData("StreamCoord.Log", false, false)]
    public void OnlyDeclarationsAndHosts_GetTheGenerator(string name, bool declares, bool ranGenerator)
    {
        var assembly = Assembly.Load(name);

        Assert.Equal((declares, ranGenerator), (assembly.GetTypes().Any(NeedsGenerator), RanGenerator(assembly)));
    }

    private static bool RanGenerator(Assembly assembly) => assembly.IsDefined(typeof(ApplicationPartAttribute));

    private static bool NeedsGenerator(Type type) =>
        type.IsAssignableTo(type.IsInterface ? typeof(IAddressable) : typeof(IGrain))
        || type.IsAssignableTo(typeof(IGrainBase))
        || Attributes.Any(attribute => type.IsDefined(attribute, inherit: false));
}
