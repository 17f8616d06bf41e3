using System.Runtime.CompilerServices;
using StreamCoord.Processing;

// The client has these types, and programs that were compiled against an earlier version look for them here.
[assembly: TypeForwardedTo(typeof(ISerde<>))]
[assembly: TypeForwardedTo(typeof(Serdes))]
#pragma warning disable RS0041 // The compiler generates the members of a record struct without nullable annotations.
[assembly: TypeForwardedTo(typeof(Windowed<>))]
