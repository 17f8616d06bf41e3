using System.Reflection;

namespace StreamCoord.TestSupport.Tiers;

/// <summary>Puts tests in a tier. Every test assembly has this attribute. A class overrides its assembly, and a method its class.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class RunsInAttribute(TestTier tier) : Attribute
{
    public TestTier Tier => tier;

    /// <summary>The tier of a test. The class may have inherited the method.</summary>
    public static TestTier TierOf(Type testClass, MethodInfo method) =>
        (
            method.GetCustomAttribute<RunsInAttribute>()
            ?? testClass.GetCustomAttribute<RunsInAttribute>()
            ?? testClass.Assembly.GetCustomAttribute<RunsInAttribute>()
            ?? throw new InvalidOperationException(
                $"{testClass.FullName}.{method.Name} is in no tier. Add [assembly: RunsIn(...)] to its project's AssemblyInfo.cs."
            )
        ).Tier;
}
