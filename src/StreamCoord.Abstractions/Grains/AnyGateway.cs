using Orleans.CodeGeneration;

namespace StreamCoord.Grains;

/// <summary>Sends each call of a method through the next gateway. Orleans otherwise keeps to one per grain, even if that hangs.</summary>
[InvokableCustomInitializer(nameof(IRequest.AddInvokeMethodOptions), InvokeMethodOptions.Unordered)]
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AnyGatewayAttribute : Attribute;
